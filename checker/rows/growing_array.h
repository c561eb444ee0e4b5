#pragma once

#include <cstddef>
#include <cstdlib>
#include <new>
#include <type_traits>
#include <utility>

namespace causalcheck {

/// What the checker's long tables need of a std::vector, for plain values. Its memory comes from
/// std::realloc, which moves a large block by renaming its pages where the system can: nothing is
/// copied, and no page has to be got a second time. In a history of ten million events that copying
/// was a fifth of the cost. Keeps its memory when cleared. Errors: std::bad_alloc.
template <class T>
class GrowingArray {
  static_assert(std::is_trivially_copyable_v<T> && alignof(T) <= alignof(std::max_align_t));

 public:
  GrowingArray() = default;
  GrowingArray(GrowingArray&& other) noexcept { *this = std::move(other); }
  GrowingArray& operator=(GrowingArray&& other) noexcept {
    std::swap(data_, other.data_);
    std::swap(size_, other.size_);
    std::swap(capacity_, other.capacity_);
    return *this;
  }
  GrowingArray(const GrowingArray&) = delete;
  GrowingArray& operator=(const GrowingArray&) = delete;
  ~GrowingArray() { std::free(data_); }

  [[nodiscard]] std::size_t size() const { return size_; }
  T& operator[](std::size_t at) { return data_[at]; }
  const T& operator[](std::size_t at) const { return data_[at]; }
  T* begin() { return data_; }
  T* end() { return data_ + size_; }
  [[nodiscard]] const T* begin() const { return data_; }
  [[nodiscard]] const T* end() const { return data_ + size_; }

  void clear() { size_ = 0; }

  void push_back(const T& value) {
    if (size_ == capacity_) reserve(size_ + 1);
    data_[size_++] = value;
  }

  /// Makes it `size` long, which is no less than it was; what is new is `value`.
  void grow_to(std::size_t size, const T& value) {
    if (size > capacity_) reserve(size);
    while (size_ < size) data_[size_++] = value;
  }

  /// The size to grow to when `needed` is not there: so much more that most newcomers find room,
  /// and so little that few pages are filled in vain. `unit` values belong together.
  [[nodiscard]] std::size_t next_size(std::size_t needed, std::size_t unit) const {
    constexpr std::size_t kStepLeast = 64;
    constexpr std::size_t kStepPart = 16;
    const std::size_t units = size_ / unit;
    const std::size_t step = units / kStepPart > kStepLeast ? units / kStepPart : kStepLeast;
    const std::size_t stepped = (units + step) * unit;
    return needed > stepped ? needed : stepped;
  }

 private:
  void reserve(std::size_t needed) {
    const std::size_t doubled = 2 * capacity_;
    const std::size_t capacity = needed > doubled ? needed : doubled;
    void* moved = std::realloc(static_cast<void*>(data_), capacity * sizeof(T));
    if (moved == nullptr) throw std::bad_alloc();
    data_ = static_cast<T*>(moved);
    capacity_ = capacity;
  }

  T* data_ = nullptr;
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
};

}  // namespace causalcheck
