#include "checker/datum.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <thread>
#include <vector>

namespace causalcheck {
namespace {

TEST(Datum, TextsOfAnyLengthAreInTheOrderOfTheirBytes) {
  std::vector<std::string> texts;
  for (const std::size_t length : {0U, 1U, 4U, 5U, 6U, 7U, 8U, 14U, 15U, 16U, 255U, 256U, 257U}) {
    for (const char fill : {'\0', 'a', '\xff'}) {
      texts.emplace_back(length, fill);
      for (const char last : {'\0', 'b', '\xfe'}) texts.push_back(std::string(length, fill) + last);
    }
  }
  for (const std::string& one : texts) {
    EXPECT_EQ(Datum(one).text(), one);
    EXPECT_EQ(Datum(one).number(), 0);
    EXPECT_TRUE(Datum(one).items().empty());
    EXPECT_EQ(Datum().with(one, "old").with(one, one).members(), (Datum::Members{{one, one}}));
    for (const std::string& other : texts) {
      ASSERT_EQ(Datum(one) < Datum(other), one < other);
      ASSERT_EQ(Datum(one) == Datum(other), one == other);
    }
  }
}

TEST(Datum, ShortTextsKeepTheirIdentityAmongThreadsAndPastTheInternedOnes) {
  constexpr std::size_t kTexts = 100'000;
  const auto text_of = [](std::size_t i) {
    return (i % 2 == 0 ? "" : "a/long/") + std::to_string(i);
  };
  std::array<std::vector<Datum>, 3> made;
  {
    std::vector<std::jthread> threads;
    threads.reserve(made.size());
    for (std::vector<Datum>& own : made) {
      threads.emplace_back([&own, text_of] {
        for (std::size_t i = 0; i < kTexts; ++i) own.push_back(Datum::of_text(text_of(i)));
      });
    }
  }
  for (std::size_t i = 1; i < kTexts; ++i) {
    for (const std::vector<Datum>& own : made) {
      ASSERT_EQ(own[i].text(), text_of(i));
      ASSERT_TRUE(own[i] == made[0][i] && own[i].hash() == made[0][i].hash()) << i;
      ASSERT_EQ(own[i] < made[0][i / 2], text_of(i) < text_of(i / 2)) << i;
    }
  }
}

TEST(Datum, EscapesAtEachPlaceOfALongText) {
  for (std::size_t place = 0; place < 300; ++place) {
    for (const auto& [raw, escaped] :
         {std::pair("\"", "\\\""), {"\\", "\\\\"}, {"\x1f", "\\u001f"}}) {
      const std::string text = std::string(300, 'a').insert(place, raw);
      ASSERT_EQ(Datum(text).json(), '"' + std::string(300, 'a').insert(place, escaped) + '"');
    }
  }
}

}  // namespace
}  // namespace causalcheck
