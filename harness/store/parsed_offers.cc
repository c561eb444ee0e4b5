#include "harness/store/parsed_offers.h"

#include <mutex>

#include "harness/store/quiet_mutex.h"

namespace causalcheck {
namespace {

TableOffer parsed_in_turn(const Datum& json, ParsedOffer& kept) {
  static QuietMutex mutex;
  const std::lock_guard lock(mutex);
  return parsed(json, kept);
}

}  // namespace

TableOffer offer_of(const OffersApi* api) {
  return api == nullptr ? TableOffer() : parsed_in_turn(api->api_offer(), api->parsed_);
}

TableOffer offer_of_last_run(const OffersApi& api) {
  return parsed_in_turn(api.api_offer_of_run(), api.parsed_of_run_);
}

}  // namespace causalcheck
