#include "harness/support/current_exception.h"

#include <cxxabi.h>

#include <boost/core/demangle.hpp>
#include <exception>
#include <string_view>
#include <typeinfo>

namespace causalcheck {

std::string type_of_current_exception() {
  constexpr std::string_view kWrapper = "std::_Nested_exception<";
  const std::string name = boost::core::demangle(abi::__cxa_current_exception_type()->name());
  return name.starts_with(kWrapper)
             ? name.substr(kWrapper.size(), name.size() - kWrapper.size() - 1)
             : name;
}

std::string text_of_current_exception() {
  try {
    throw;
  } catch (const std::exception& error) {
    return error.what();
  } catch (const char* const text) {
    return text == nullptr ? "a null pointer" : text;
  } catch (const std::string& text) {
    return text;
#ifdef __GLIBCXX__
  } catch (const abi::__forced_unwind&) {
    throw;
#endif
  } catch (...) {
    // Fingerprints leave out a word in quotes, so known failures still match.
    std::string type = type_of_current_exception();
    constexpr std::string_view kUnnamed = "(anonymous namespace)::";
    for (std::size_t at = 0; (at = type.find(kUnnamed)) != std::string::npos;)
      type.erase(at, kUnnamed.size());
    return "an exception that is not a std::exception ('" + type + "')";
  }
}

}  // namespace causalcheck
