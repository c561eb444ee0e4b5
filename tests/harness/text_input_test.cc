#include "harness/support/files/text_input.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <zlib.h>
#include <zstd.h>

#include <string>
#include <vector>

#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

using namespace std::string_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

/// The lines of `text` as a file, or what was refused behind those before it.
std::vector<std::string> lines(const std::string& text) {
  std::vector<std::string> found;
  auto input = TextInput::of(text);
  if (!input) return {"? " + input.error().text};
  while (true) {
    const auto line = input->next();
    if (!line) found.push_back("? " + line.error().text);
    if (!line || !*line) return found;
    found.emplace_back(**line);
  }
}

std::string gzip(const std::string& text) {
  z_stream stream{};
  ::deflateInit2(&stream, 6, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY);
  std::string packed(::deflateBound(&stream, text.size()), '\0');
  std::string copy = text;
  stream.next_in = reinterpret_cast<Bytef*>(copy.data());
  stream.avail_in = static_cast<uInt>(copy.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  ::deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  ::deflateEnd(&stream);
  return packed;
}

std::string zstd(const std::string& text) {
  std::string packed(::ZSTD_compressBound(text.size()), '\0');
  ZSTD_CCtx* const state = ::ZSTD_createCCtx();
  ::ZSTD_CCtx_setParameter(state, ZSTD_c_checksumFlag, 1);  // as the program does
  packed.resize(::ZSTD_compress2(state, packed.data(), packed.size(), text.data(), text.size()));
  ::ZSTD_freeCCtx(state);
  return packed;
}

/// ASCII as UTF-16, with its mark.
std::string utf16(const std::string& text, bool little) {
  std::string wide = little ? "\xFF\xFE" : "\xFE\xFF";
  for (const char c : text) wide += little ? std::string{c, '\0'} : std::string{'\0', c};
  return wide;
}

/// Lines that fill several blocks, and are all different.
std::string many_lines(int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += "line " + std::to_string(i) + " \xC3\xA9\xE2\x82\xAC\n";
  return text;
}

TEST(TextInput, GivesLinesWithoutTheirEnds) {
  EXPECT_THAT(lines("a\nb\n"), ElementsAre("a", "b"));
  EXPECT_THAT(lines("a\r\n\r\nb"), ElementsAre("a", "", "b"));
  EXPECT_THAT(lines("a\rb\rc"), ElementsAre("a", "b", "c"));
  EXPECT_THAT(lines("50%\r100%\nb"), ElementsAre("50%\r100%", "b"));
  EXPECT_THAT(lines(""), ElementsAre());
  EXPECT_THAT(lines("\n"), ElementsAre(""));
}

TEST(TextInput, ReadsEveryEncodingThatNamesItself) {
  EXPECT_THAT(lines("\xEF\xBB\xBF{}\n\xC3\xA9"), ElementsAre("{}", "\xC3\xA9"));
  EXPECT_THAT(lines("\xEF\xBB\xBF"), ElementsAre());
  EXPECT_THAT(lines(utf16("a\r\nb\r\n", true)), ElementsAre("a", "b"));
  EXPECT_THAT(lines(utf16("a\r\nb", false)), ElementsAre("a", "b"));
  // U+1F600, a pair of surrogates.
  EXPECT_THAT(lines("\xFF\xFE\x3D\xD8\x00\xDE"s), ElementsAre("\xF0\x9F\x98\x80"));
}

TEST(TextInput, ReadsWhatIsPacked) {
  const std::string text = many_lines(50'000);
  const std::vector<std::string> plain = lines(text);
  ASSERT_EQ(plain.size(), 50'000U);
  EXPECT_EQ(plain.back(), "line 49999 \xC3\xA9\xE2\x82\xAC");
  EXPECT_EQ(lines(gzip(text)), plain);
  EXPECT_EQ(lines(zstd(text)), plain);
  EXPECT_THAT(lines(gzip(utf16("a\nb", true))), ElementsAre("a", "b"));
}

TEST(TextInput, ReadsPackedFilesThatWerePutTogether) {
  EXPECT_THAT(lines(gzip("a\n") + gzip("b\n") + std::string(512, '\0')), ElementsAre("a", "b"));
  EXPECT_THAT(lines(zstd("a\n") + zstd("b\n")), ElementsAre("a", "b"));
}

TEST(TextInput, RefusesWhatIsPackedAndNotWhole) {
  const std::string text = many_lines(50'000);
  for (const std::string& packed : {gzip(text), zstd(text)}) {
    EXPECT_THAT(lines(packed.substr(0, packed.size() / 2)).back(), HasSubstr("is cut off"));
    std::string damaged = packed;
    damaged[packed.size() / 2] ^= 0x55;
    damaged[packed.size() / 2 + 1] ^= 0x55;
    EXPECT_THAT(lines(damaged).back(), StartsWith("? "));
  }
  EXPECT_THAT(lines(gzip("a\n") + "b\n").back(), HasSubstr("trailing data that is not gzip"));
}

TEST(TextInput, RefusesWhatUnpacksWithoutEnd) {
  const std::string bomb = zstd(std::string(std::size_t{100} << 20U, ' '));
  ASSERT_LT(bomb.size(), 100'000U);
  EXPECT_THAT(lines(bomb).back(), HasSubstr("decompresses to more than 250 times its size"));
  // As many blank lines are no harm in a file that has them.
  EXPECT_EQ(lines(gzip(std::string(1'000'000, '\n'))).size(), 1'000'000U);
}

TEST(TextInput, NamesHowAFileIsPackedThatItDoesNotRead) {
  EXPECT_THAT(lines("PK\x03\x04 and so on"), ElementsAre(HasSubstr("is compressed with zip")));
  EXPECT_THAT(lines("BZh91AY"), ElementsAre(HasSubstr("is compressed with bzip2")));
  EXPECT_THAT(lines("\xFD"
                    "7zXZ\0\0\4"s),
              ElementsAre(HasSubstr("is compressed with xz")));
}

TEST(TextInput, SaysWhereAByteIsThatIsNoText) {
  EXPECT_THAT(lines("a\n\xC3\xA9 caf\xE9\nb"),
              ElementsAre("a", StartsWith("? line 2, column 6: the byte 0xE9 is not valid UTF-8")));
  EXPECT_THAT(lines("a\nb\0c"s), ElementsAre("a", "? line 2, column 2: holds a NUL byte"));
  EXPECT_THAT(lines("{\0}\0"s), ElementsAre(HasSubstr("as UTF-16 does: save it as UTF-8")));
  EXPECT_THAT(lines("a\xE2\x82"), ElementsAre(StartsWith("? line 1, column 2: the byte 0xE2")));
  EXPECT_THAT(lines("\xFF\xFE\0\0a\0\0\0"s), ElementsAre("? is UTF-32: save it as UTF-8"));
  EXPECT_THAT(lines(utf16("a\nb", true) + "\x3D\xD8"),
              ElementsAre("a", HasSubstr("line 2, column 2: half a character of UTF-16")));
}

TEST(TextInput, FindsACharacterBetweenTwoBlocksWhole) {
  // Three bytes a character, so that some of them lie across every border.
  std::string text;
  for (int i = 0; i < 300'000; ++i) text += "\xE2\x82\xAC";
  EXPECT_THAT(lines(text), ElementsAre(text));
  EXPECT_THAT(lines("x" + text + "\xE2"), ElementsAre(StartsWith("? line 1, column 300002: ")));
}

TEST(TextInput, LooksAheadWithoutTakingTheLine) {
  auto input = TextInput::of("a\nb\nc");
  ASSERT_TRUE(input.has_value());
  EXPECT_EQ(input->peek().value(), "a");
  EXPECT_EQ(input->line_number(), 0U);
  EXPECT_EQ(input->next().value(), "a");
  EXPECT_EQ(input->line_number(), 1U);
  EXPECT_EQ(input->peek().value(), "b");
  EXPECT_EQ(input->rest().value(), "b\nc");
  EXPECT_EQ(input->peek().value(), std::nullopt);
}

TEST(TextInput, NamesTheFileInWhatItRefuses) {
  const ScratchFolder folder;
  folder.write("run.log", "a\nb\0"s);
  auto input = TextInput::open(folder / "run.log");
  ASSERT_TRUE(input.has_value());
  ASSERT_TRUE(input->next().has_value());
  EXPECT_EQ(input->refusal("is odd").text, folder / "run.log" + ": line 1: is odd");
  EXPECT_EQ(input->next().error().text,
            folder / "run.log" + ": line 2, column 2: holds a NUL byte");
  EXPECT_THAT(read_text(folder / "none").error().text,
              StartsWith("cannot read " + (folder / "none") + ": "));
  EXPECT_THAT(read_text(folder.path()).error().text,
              StartsWith("cannot read " + folder.path() + ": "));
}

}  // namespace
}  // namespace causalcheck
