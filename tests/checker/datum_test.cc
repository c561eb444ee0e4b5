#include "checker/datum.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace causalcheck {
namespace {

TEST(Datum, TextsOfAnyLengthAreInTheOrderOfTheirBytes) {
  std::vector<std::string> texts;
  for (const std::size_t length : {0U, 1U, 4U, 5U, 6U, 7U, 255U, 256U, 257U}) {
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
