#pragma once

#include <boost/pfr/core.hpp>
#include <cstddef>
#include <type_traits>
#include <utility>

namespace causalcheck {

/// Stands for the value of any member.
template <std::size_t>
struct AnyMember {
  template <class T>
  operator T&() const&&;
};

template <class T, std::size_t... I>
constexpr std::size_t count_members(std::index_sequence<I...>) {
  if constexpr (requires { T{AnyMember<I>{}...}; }) {
    return sizeof...(I);
  } else {
    return count_members<T>(std::make_index_sequence<sizeof...(I) - 1>());
  }
}

/// Calls `visit` with each member of a plain struct, in order. boost::pfr::for_each_field does the
/// same, but g++ 12 crashes on its way to count the members of CampaignSummary. Here they are
/// counted from above, so that no default of a member is ever looked at.
template <class T, class Visit>
void for_each_member(T& value, const Visit& visit) {
  constexpr std::size_t kMembersMax = 48;
  constexpr std::size_t kCount =
      count_members<std::remove_const_t<T>>(std::make_index_sequence<kMembersMax>());
  namespace pfr = boost::pfr::detail;
  auto members = pfr::tie_as_tuple(value, pfr::size_t_<kCount>{});
  [&]<std::size_t... I>(std::index_sequence<I...>) {
    (visit(pfr::sequence_tuple::get<I>(members)), ...);
  }
  (std::make_index_sequence<kCount>());
}

}  // namespace causalcheck
