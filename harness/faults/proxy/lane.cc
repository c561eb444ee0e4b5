#include "harness/faults/proxy/lane.h"

#include <algorithm>
#include <chrono>

#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

constexpr std::size_t kPieceMax = 16 * 1024;
// A slow line hands over what it carries in a fiftieth of a second.
constexpr std::uint64_t kPiecesPerSecond = 50;

}  // namespace

Lane::Lane(std::uint64_t seed, const StreamFault& fault) : fault_(fault), chance_(seed) {
  draw_next_flip();
}

std::uint64_t Lane::chance() { return split_mix(chance_ += kSplitMixGamma); }

// From 0 to twice the mean, both included where that is even: on average every n-th byte.
void Lane::draw_next_flip() {
  if (fault_.flip_one_in > 0) to_flip_ = chance() % (2 * fault_.flip_one_in - 1);
}

void Lane::flip(std::string& bytes) {
  if (fault_.flip_one_in == 0) return;
  std::uint64_t at = 0;
  while (bytes.size() - at > to_flip_) {
    at += to_flip_;
    const auto bit = static_cast<unsigned>(chance() % 8);
    bytes[at] = static_cast<char>(static_cast<unsigned char>(bytes[at]) ^ (1U << bit));
    ++effects_.flipped;
    ++at;
    draw_next_flip();
  }
  to_flip_ -= bytes.size() - at;
}

void Lane::schedule(Piece& piece) {
  piece.due = std::max(piece.due, last_due_);
  if (fault_.bytes_per_second > 0) {
    const auto takes = std::chrono::duration<double>(static_cast<double>(piece.bytes.size()) /
                                                     static_cast<double>(fault_.bytes_per_second));
    line_free_ = std::max(piece.due, line_free_) + std::chrono::duration_cast<Time>(takes);
    piece.due = line_free_;
  }
  last_due_ = piece.due;
}

void Lane::treat(const StreamFault& fault, Time now) {
  const bool flips_anew = fault_.flip_one_in != fault.flip_one_in;
  fault_ = fault;
  if (flips_anew) draw_next_flip();
  since_ = 0;
  last_due_ = line_free_ = now;
  for (Piece& piece : queue_) {
    piece.due = std::min(piece.due, now + fault.delay + fault.jitter);
    schedule(piece);
  }
}

void Lane::take(std::string_view bytes, Time now) {
  if (cut_ || bytes.empty()) return;
  if (fault_.swallowed) {
    effects_.swallowed += bytes.size();
    return;
  }
  if (fault_.cut_after && bytes.size() > *fault_.cut_after - since_) {
    bytes = bytes.substr(0, *fault_.cut_after - since_);
    cut_ = true;
    ending_ = fault_.ending;
  }
  since_ += bytes.size();
  Time due = now + fault_.delay;
  if (fault_.jitter > Time{}) {
    const auto span = static_cast<std::uint64_t>(fault_.jitter.count()) + 1;
    due += Time(static_cast<Time::rep>(chance() % span));
  }
  const std::size_t part =
      fault_.bytes_per_second == 0
          ? kPieceMax
          : std::clamp<std::size_t>(fault_.bytes_per_second / kPiecesPerSecond, 1, kPieceMax);
  while (!bytes.empty()) {
    Piece piece{std::string(bytes.substr(0, part)), due, false};
    bytes.remove_prefix(piece.bytes.size());
    flip(piece.bytes);
    schedule(piece);
    if (piece.due > now) ++effects_.delayed;
    if (fault_.held) ++effects_.held;
    waiting_ += piece.bytes.size();
    queue_.push_back(std::move(piece));
  }
  if (cut_) {
    queue_.push_back({"", due, true});
    schedule(queue_.back());
  }
}

const Lane::Piece* Lane::ready(Time now) const {
  if (fault_.held || queue_.empty() || queue_.front().due > now) return nullptr;
  return &queue_.front();
}

std::optional<Time> Lane::next_due() const {
  if (fault_.held || queue_.empty()) return std::nullopt;
  return queue_.front().due;
}

void Lane::pop() {
  const Piece& piece = queue_.front();
  effects_.bytes += piece.bytes.size();
  waiting_ -= piece.bytes.size();
  if (piece.ends) ++effects_.cut;
  queue_.pop_front();
}

}  // namespace causalcheck
