// Rows that share pieces, held to plain vectors: whatever is done to one row shows in no other.
#include "checker/rows/number_rows.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/reference/chance.h"

namespace causalcheck {
namespace {

using Numbers = std::vector<std::uint32_t>;

struct Shape {
  std::uint32_t width = 0;
  std::uint32_t parts = 0;
};

class NumberRowsTest : public testing::TestWithParam<Shape> {};

Numbers numbers_of(const NumberRows& rows, NumberRows::Row row, std::uint32_t width) {
  Numbers numbers(width, 0);
  rows.for_each(row, [&](std::uint32_t entry, std::uint32_t value) { numbers[entry] = value; });
  for (std::uint32_t i = 0; i < width; ++i) EXPECT_EQ(rows.at(row, i), numbers[i]);
  return numbers;
}

bool some_entry(const Numbers& row, const Numbers& marks,
                bool (*holds)(std::uint32_t, std::uint32_t)) {
  for (std::size_t i = 0; i < row.size(); ++i) {
    if (holds(row[i], marks[i])) return true;
  }
  return false;
}

TEST_P(NumberRowsTest, AreWhatPlainVectorsAre) {
  const std::uint32_t width = GetParam().width;
  NumberRows rows;
  rows.reset(width, GetParam().parts);
  constexpr std::uint32_t kRows = 6;
  std::vector<NumberRows::Row> shared(kRows);
  std::vector<Numbers> plain(kRows, Numbers(width, 0));
  reference::Chance chance{rc::Random(width)};
  for (int step = 0; step < 3000; ++step) {
    const auto a = static_cast<std::uint32_t>(chance.below(kRows));
    const auto b = static_cast<std::uint32_t>(chance.below(kRows));
    const auto entry = static_cast<std::uint32_t>(chance.below(width));
    const auto value = static_cast<std::uint32_t>(chance.below(9));
    switch (chance.below(8)) {
      case 0:
        rows.copy(shared[a], shared[b]);
        plain[a] = plain[b];
        break;
      case 1: {
        NumberRows::Row frozen;
        rows.copy(frozen, shared[b]);
        rows.merge(shared[a], frozen);
        for (std::uint32_t i = 0; i < width; ++i) plain[a][i] = std::max(plain[a][i], plain[b][i]);
        break;
      }
      case 2:
        if (chance.below(10) != 0) break;
        rows.clear(shared[a]);
        std::fill(plain[a].begin(), plain[a].end(), 0U);
        break;
      default:
        rows.raise(shared[a], entry, value);
        plain[a][entry] = std::max(plain[a][entry], value);
    }
    ASSERT_EQ(numbers_of(rows, shared[a], width), plain[a]) << "step " << step;
    ASSERT_EQ(numbers_of(rows, shared[b], width), plain[b]) << "step " << step;
    EXPECT_EQ(rows.reaches(shared[a], rows, shared[b]),
              some_entry(plain[a], plain[b],
                         [](auto own, auto mark) { return mark != 0 && own >= mark; }));
    EXPECT_EQ(rows.passes(shared[a], rows, shared[b]),
              some_entry(plain[a], plain[b],
                         [](auto own, auto mark) { return mark != 0 && own > mark; }));
    EXPECT_EQ(rows.covers(shared[a], shared[b]),
              !some_entry(plain[a], plain[b], [](auto own, auto mark) { return own < mark; }));
  }
}

INSTANTIATE_TEST_SUITE_P(Widths, NumberRowsTest,
                         testing::Values(Shape{1, 0}, Shape{3, 0}, Shape{16, 0}, Shape{17, 0},
                                         Shape{100, 0}, Shape{300, 0}, Shape{5000, 0}, Shape{3, 2}),
                         [](const auto& test) {
                           return "Of" + std::to_string(test.param.width) + "With" +
                                  std::to_string(test.param.parts);
                         });

TEST(NumberRows, TablesHoldARowForEachTopic) {
  constexpr std::uint32_t kWidth = 20;
  constexpr std::uint32_t kTopics = 40;
  NumberRows rows;
  rows.reset(kWidth, kTopics);
  std::vector<NumberRows::Row> tables(3);
  std::vector<std::vector<Numbers>> plain(3, {kTopics, Numbers(kWidth, 0)});
  reference::Chance chance{rc::Random(7)};
  for (int step = 0; step < 3000; ++step) {
    const std::size_t a = chance.below(3);
    const std::size_t b = chance.below(3);
    const auto topic = static_cast<std::uint32_t>(chance.below(kTopics));
    const auto entry = static_cast<std::uint32_t>(chance.below(kWidth));
    const auto value = static_cast<std::uint32_t>(chance.below(9));
    switch (chance.below(5)) {
      case 0:
        rows.copy_table(tables[a], tables[b]);
        plain[a] = plain[b];
        break;
      case 1: {
        NumberRows::Row frozen;
        rows.copy_table(frozen, tables[b]);
        rows.merge_table(tables[a], frozen);
        for (std::uint32_t t = 0; t < kTopics; ++t) {
          for (std::uint32_t i = 0; i < kWidth; ++i) {
            plain[a][t][i] = std::max(plain[a][t][i], plain[b][t][i]);
          }
        }
        break;
      }
      case 2: {
        NumberRows::Row row;
        rows.raise(row, entry, value);
        rows.merge_part(tables[a], topic, {row.root, 0});
        plain[a][topic][entry] = std::max(plain[a][topic][entry], value);
        break;
      }
      default:
        rows.raise_part(tables[a], topic, entry, value);
        plain[a][topic][entry] = std::max(plain[a][topic][entry], value);
    }
    for (std::uint32_t t = 0; t < kTopics; ++t) {
      ASSERT_EQ(numbers_of(rows, rows.part(tables[a], t), kWidth), plain[a][t]) << "step " << step;
    }
  }
}

TEST(NumberRows, AChainOfAnswersTakesAPathForEachAndNoMore) {
  // Each client reads the newest message and answers it once.
  constexpr std::uint32_t kClients = 20000;
  NumberRows rows;
  rows.reset(kClients, 0);
  NumberRows::Row newest;
  for (std::uint32_t c = 0; c < kClients; ++c) {
    NumberRows::Row own;
    rows.merge(own, newest);
    rows.raise(own, c, 2);
    rows.copy(newest, own);
  }
  EXPECT_EQ(rows.at(newest, 0), 2U);
  EXPECT_EQ(rows.at(newest, kClients - 1), 2U);
  EXPECT_LT(rows.bytes() / kClients, 4U * 17 * sizeof(std::uint32_t) + 64);
}

}  // namespace
}  // namespace causalcheck
