#include "harness/store/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "checker/claims.h"
#include "checker/consistency.h"
#include "harness/backend.h"

namespace causalcheck {
namespace {

using ::testing::HasSubstr;

SettingsOverride claiming(std::string_view list) {
  const auto settings = with_claims({}, list);
  EXPECT_TRUE(settings.has_value()) << settings.error().text;
  return settings ? *settings : SettingsOverride{};
}

Declaration fifo_log() {
  Declaration declared;
  declared.slots = Slots::kSparse;
  declared.level = Level::kFifo;
  declared.claims = {Guarantee::kReadYourWrites, Guarantee::kRealTime};
  declared.offers = {Guarantee::kMonotonicReads};
  return declared;
}

TEST(Settings, LeaveWhatTheyDoNotSay) { EXPECT_EQ(apply({}, fifo_log()), fifo_log()); }

TEST(Settings, ReplaceWhatTheySay) {
  SettingsOverride settings;
  settings.reads = Reads::kFeed;
  settings.slots = Slots::kContiguous;
  settings.level = Level::kTotal;
  settings.scope = Scope::kTopic;
  settings.retries = Retries::kAtLeastOnce;
  settings.claims = GuaranteeSet{};
  const Declaration declared = apply(settings, fifo_log());
  EXPECT_EQ(declared.reads, Reads::kFeed);
  EXPECT_EQ(declared.slots, Slots::kContiguous);
  EXPECT_EQ(declared.level, Level::kTotal);
  EXPECT_EQ(declared.scope, Scope::kTopic);
  EXPECT_EQ(declared.retries, Retries::kAtLeastOnce);
  EXPECT_TRUE(declared.claims.empty());
  EXPECT_EQ(declared.offers, fifo_log().offers);
}

TEST(Claims, ThatAreStrongerOnlyAdd) {
  for (const std::string_view level : kConsistencyNames) {
    const Datum contract = Datum::of_object({{"consistency", std::string(level)}});
    const Declaration plain = with_contract({}, contract);
    for (const char* const name : {"causal", "total", "linearizable", "no-lost-updates",
                                   "snapshot-isolation", "serializable", "strict-serializable"}) {
      const SettingsOverride flag = claiming(name);
      const Declaration by_option = with_contract(with_listed({}, flag.named), contract);
      for (const Guarantee id : all_guarantees()) {
        if (!is_claimed(plain, id) && !flag.named.contains(id)) continue;
        EXPECT_TRUE(is_claimed(apply(flag, plain), id)) << level << ", " << name;
        EXPECT_TRUE(is_claimed(by_option, id)) << level << ", " << name;
      }
    }
  }
}

TEST(Claims, OfAnAdapterMayLeaveOutDefaultOnes) {
  using enum Guarantee;
  for (const GuaranteeSet listed : {GuaranteeSet{}, GuaranteeSet{kMonotonicReads},
                                    GuaranteeSet{kMonotonicReads, kSerializable}}) {
    EXPECT_EQ(with_listed({}, listed).claims, listed);
  }
}

TEST(Claims, ThatAreWeakReplaceTheDeclaredOnes) {
  EXPECT_EQ(apply(claiming("read-your-writes, delivery"), fifo_log()).claims,
            (GuaranteeSet{Guarantee::kReadYourWrites, Guarantee::kDelivery}));
}

TEST(Claims, RaiseTheLevelByItsIdAndNeverLowerIt) {
  Declaration declared = apply(claiming("causal"), fifo_log());
  EXPECT_EQ(declared.level, Level::kCausal);
  EXPECT_EQ(declared.claims, fifo_log().claims);
  declared.level = Level::kTotal;
  EXPECT_EQ(apply(claiming("causal,fifo"), declared).level, Level::kTotal);
}

TEST(Claims, RaiseALevelGivenBesideThem) {
  SettingsOverride settings = claiming("total");
  settings.level = Level::kFifo;
  EXPECT_EQ(apply(settings, fifo_log()).level, Level::kTotal);
}

TEST(Claims, OfferedStandsForWhatIsOffered) {
  EXPECT_EQ(apply(claiming("offered"), fifo_log()).claims, fifo_log().offers);
  EXPECT_EQ(apply(claiming("offered"), fifo_log()).level, Level::kFifo);
  EXPECT_EQ(apply(claiming("offered,real-time"), fifo_log()).claims,
            (GuaranteeSet{Guarantee::kMonotonicReads, Guarantee::kRealTime}));
}

TEST(Claims, OfferedTakesTheLevelThatIsOffered) {
  Declaration declared = fifo_log();
  declared.level = Level::kTotal;
  declared.offers = {Guarantee::kFifo, Guarantee::kCausal};
  EXPECT_EQ(apply(claiming("offered"), declared).level, Level::kCausal);
  EXPECT_TRUE(apply(claiming("offered"), declared).claims.empty());
}

TEST(Claims, OfferedWaivesWhatEveryBackendOwesAndThisOneDoesNotOffer) {
  Declaration declared = fifo_log();
  declared.level = Level::kTotal;
  declared.offers = {Guarantee::kOutcome, Guarantee::kIntegrity};
  const auto judged = [&](std::string_view list) {
    return all_judged(apply(claiming(list), declared));
  };
  EXPECT_EQ(judged("offered"), declared.offers);
  EXPECT_EQ(judged("offered,no-lost-writes"),
            (GuaranteeSet{Guarantee::kOutcome, Guarantee::kIntegrity, Guarantee::kNoLostWrites}));
  EXPECT_EQ(judged("offered,causal"), (GuaranteeSet{Guarantee::kOutcome, Guarantee::kIntegrity,
                                                    Guarantee::kFifo, Guarantee::kCausal}));
  // The same again, as a saved history is judged.
  const Declaration offered = apply(claiming("offered"), declared);
  EXPECT_EQ(apply(settings_of(offered), declared), offered);
}

TEST(Claims, OfferedWaivesWhatTheBackendClaimsAndDoesNotOffer) {
  // So that the reason is not that the backend does not claim it.
  Declaration declared = fifo_log();
  declared.level = Level::kTotal;
  declared.claims = {Guarantee::kMonotonicReads, Guarantee::kRealTime};
  declared.offers = {Guarantee::kMonotonicReads, Guarantee::kFifo};
  const GuaranteeSet waived = apply(claiming("offered"), declared).waived;
  for (const Guarantee id : {Guarantee::kRealTime, Guarantee::kCausal, Guarantee::kTotal}) {
    EXPECT_TRUE(waived.contains(id)) << to_string(id);
  }
  EXPECT_FALSE(waived.contains(Guarantee::kMonotonicReads));
  EXPECT_FALSE(waived.contains(Guarantee::kReadYourWrites)) << "nobody claims it";
}

TEST(Claims, OfferedJudgesAsEverWhereNothingIsOffered) {
  Declaration declared = fifo_log();
  declared.offers = {};
  EXPECT_TRUE(apply(claiming("offered"), declared).waived.empty());
}

TEST(Claims, AllStandsForEveryOne) {
  const Declaration declared = apply(claiming("all"), fifo_log());
  EXPECT_EQ(declared.level, Level::kTotal);
  for (const Guarantee id : all_guarantees()) {
    EXPECT_EQ(declared.claims.contains(id), !level_of(id) && !is_opt_in(id)) << to_string(id);
  }
}

TEST(Claims, NameOnlyWhatIsListedAndReadBackAlike) {
  EXPECT_EQ(claiming("linearizable,causal").named,
            (GuaranteeSet{Guarantee::kRealTime, Guarantee::kCausal}));
  EXPECT_EQ(claiming("all,offered,serializable").named, GuaranteeSet{Guarantee::kSerializable});
  for (const char* list : {"all", "offered,all,serializable", "real-time,total"}) {
    EXPECT_EQ(claim_list(claiming(list)), list);
  }
}

TEST(Claims, ThatAreNamedAreNotWaived) {
  Declaration declared;
  declared.waived = {Guarantee::kIdentity, Guarantee::kOutcome};
  EXPECT_EQ(apply(claiming("identity"), declared).waived, GuaranteeSet{Guarantee::kOutcome});
}

TEST(Claims, ReplaceAnEarlierList) {
  const auto settings = with_claims(claiming("offered,total,delivery"), "real-time");
  ASSERT_TRUE(settings.has_value());
  EXPECT_EQ(*settings, claiming("real-time"));
}

TEST(Claims, RefuseAnIdNobodyKnowsAndListTheKnownOnes) {
  const auto settings = with_claims({}, "causal,sg1");
  ASSERT_FALSE(settings.has_value());
  EXPECT_THAT(settings.error().text, HasSubstr("\"sg1\""));
  for (const Guarantee id : all_guarantees()) {
    if (is_of_documents(id)) continue;
    EXPECT_THAT(settings.error().text, HasSubstr(std::string(to_string(id))));
  }
}

TEST(Claims, RefuseAnEmptyListAndAnEmptyPlaceInOne) {
  EXPECT_FALSE(with_claims({}, "").has_value());
  EXPECT_FALSE(with_claims({}, "causal,,total").has_value());
  EXPECT_FALSE(with_claims({}, "causal,").has_value());
}

}  // namespace
}  // namespace causalcheck
