// The binary form in which a store in C++ gets its calls and returns their results.
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "adapters/hosts/exec/call_frames.h"
#include "adapters/hosts/exec/exec_protocol.h"
#include "adapters/hosts/exec/exec_requests.h"
#include "harness/formats/json/json_datum.h"
#include "harness/formats/json/packed_data.h"

namespace causalcheck {
namespace {

std::string packed_form(const Datum& datum) {
  std::string bytes;
  pack(datum, bytes);
  return bytes;
}

Datum value_of_each_kind() {
  return parse_datum(R"({"":[null,true,false,0,-1.5,1e300,9007199254740991,[],{}],)"
                     R"("a\nb":["\n\n","\u0000\u001e\r","é",")" +
                     std::string(5000, 'x') + R"("]})");
}

TEST(PackedData, KeepsEachKindOfValueWithinOneLine) {
  const Datum value = value_of_each_kind();
  ASSERT_TRUE(value.is_object());
  const std::string bytes = packed_form(value);
  EXPECT_EQ(bytes.find('\n'), std::string::npos);
  PackedReader in(bytes);
  EXPECT_EQ(in.datum().json(), value.json());
  EXPECT_TRUE(in.is_done());
}

TEST(PackedData, RefusesWhatIsCutOff) {
  const std::string bytes = packed_form(value_of_each_kind());
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    PackedReader in(std::string_view(bytes).substr(0, size));
    ASSERT_THROW(static_cast<void>(in.datum()), std::invalid_argument) << size;
  }
  EXPECT_FALSE(parse_frame(std::string(R"({"id":1,"outcome":"ok"})") + kPackedMark + "text"));
}

TEST(PackedCalls, ResultsArriveAsTheyDoInJson) {
  std::vector<ApiCall> calls(3);
  calls[0].reply = {ApiReply::Status::kOk, value_of_each_kind(), 0.25, 7};
  calls[1].reply = {ApiReply::Status::kOk, "not UTF-8: \xFF\xC3"};
  calls[2].reply = {ApiReply::Status::kRejected, "no room"};
  const auto received = [&](bool is_packed) {
    std::string line = calls_answer(1, calls, {}, is_packed);
    line.pop_back();
    return parse_frame(line).value().api;
  };
  EXPECT_EQ(received(true)["results"].items().size(), 3U);
  EXPECT_EQ(received(true).json(), received(false).json());
}

TEST(PackedCalls, KeepAllPartsOfACall) {
  Invocation call{ApiVerb::kPut, "a way", Datum::of_list({"key", value_of_each_kind()})};
  call.on = Datum::of_number(3);
  call.handle = 70'000;
  std::string bytes;
  pack_call(call, 200, bytes);
  pack_call({ApiVerb::kSize}, 0, bytes);
  const std::vector<ApiCall> calls = unpack_calls(bytes);
  ASSERT_EQ(calls.size(), 2U);
  EXPECT_EQ(calls[0].invocation, call);
  EXPECT_EQ(calls[0].client, 200U);
  EXPECT_EQ(calls[1].invocation, Invocation{ApiVerb::kSize});
}

}  // namespace
}  // namespace causalcheck
