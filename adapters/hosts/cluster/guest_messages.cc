#include "adapters/hosts/cluster/guest_messages.h"

#include "adapters/hosts/cluster/same_program_codec.h"

namespace causalcheck {
namespace {

template <class Message>
std::string encoded(const Message& message) {
  same_program::Encoder encoder;
  encoder.add(message);
  return std::move(encoder.bytes);
}

template <class Message>
std::optional<Message> decoded(std::string_view bytes) {
  try {
    return same_program::Decoder(bytes).next<Message>();
  } catch (const std::out_of_range&) {
    return std::nullopt;
  }
}

}  // namespace

std::string to_bytes(const GuestRequest& request) { return encoded(request); }
std::string to_bytes(const GuestReply& reply) { return encoded(reply); }
std::optional<GuestRequest> guest_request_in(std::string_view bytes) {
  return decoded<GuestRequest>(bytes);
}
std::optional<GuestReply> guest_reply_in(std::string_view bytes) {
  return decoded<GuestReply>(bytes);
}

}  // namespace causalcheck
