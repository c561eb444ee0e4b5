"""The journey in C++. It takes the installed package, or with $CAUSALCHECK_LONG builds the sources by FetchContent."""

import os

from tests.runners.journey import ProjectTest, Shared

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(kv LANGUAGES CXX)
find_package(GTest REQUIRED)
include(install.cmake)
add_executable(kv_test kv_test.cc kv.cc)
target_link_libraries(kv_test PRIVATE causalcheck::store_test GTest::gtest_main)
enable_testing()
include(GoogleTest)
gtest_discover_tests(kv_test WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
include(my_store_causalcheck.cmake OPTIONAL)
"""
FETCH = """include(FetchContent)
set(CAUSALCHECK_ADAPTERS OFF)
FetchContent_Declare(causalcheck GIT_REPOSITORY {} GIT_TAG main)
FetchContent_MakeAvailable(causalcheck)
"""
STORE = """#include <map>
#include <string>
struct Kv {
  void put(const std::string& key, const std::string& value) { rows[key] = value; ++puts; }
  const std::string* get(const std::string& key) { return rows.count(key) ? &rows[key] : nullptr; }
  std::size_t size() const;
  std::map<std::string, std::string> rows;
  std::size_t puts = 0;
};
"""
TEST = """#include <causalcheck/gtest.h>
#include "kv.h"

CAUSALCHECK_STORE(Kv, Holds, {.disposable = true}) {
  return causalcheck::verbs(std::make_shared<Kv>()).put(&Kv::put).get(&Kv::get).size(&Kv::size);
}
"""


class GoogleTest(Shared.Journey):
    files = {"CMakeLists.txt": PROJECT, "kv.h": STORE, "kv_test.cc": TEST,
             "kv.cc": '#include "kv.h"\nstd::size_t Kv::size() const { return puts; }\n'}
    fix = ("kv.cc", "puts", "rows.size()")
    suite = "ctest --test-dir build --verbose || exit 1"
    language = "cpp"
    published = "CMakeLists.txt cmake checker harness adapters page"

    def install(self, url: str) -> None:
        if os.environ.get("CAUSALCHECK_LONG"):
            self.write("install.cmake", FETCH.format(url))
            return
        self.env["CMAKE_PREFIX_PATH"] = str(self.home / "prefix")
        self.sh('cmake --install "$BUILD_TO_INSTALL" --prefix "$CMAKE_PREFIX_PATH"')
        self.write("install.cmake", "find_package(CausalCheck REQUIRED COMPONENTS store_test)\n")

    def build(self) -> None:
        # CMake sees the project through a link, so that a move compiles nothing again.
        link = self.home / "link"
        link.unlink(missing_ok=True)
        link.symlink_to(self.folder)
        self.sh(f"cd ..; cmake -S '{link}' -B '{link}/build' && cmake --build '{link}/build'")


class Dependents(ProjectTest):
    def test_only_the_project_itself_needs_causalcheck(self) -> None:
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(app CXX)\nadd_subdirectory(kv)\n")
        self.write("kv/CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(kv CXX)\ninclude(kv_causalcheck.cmake)\n")
        self.sh("causalcheck new-adapter kv --kind test --dir kv")
        configure = "cmake -DCMAKE_FIND_ROOT_PATH=nowhere -DCMAKE_FIND_ROOT_PATH_MODE_PACKAGE=ONLY"
        self.assertIn("kv_causalcheck_test is left out", self.sh(f"{configure} -B build"))
        self.assertIn("CausalCheckConfig.cmake", self.sh(f"{configure} -S kv -B own", 1))
        self.sh(f"{configure} -S kv -B own -DBUILD_TESTING=OFF")
