"""The installed headers declare all that they did in each release: python3 -m unittest tests/tidy/declarations_test.py"""

import re

from tests.program import ProgramTest
from tests.tidy import declarations, libclang

RELEASED = """#pragma once
#include "other.h"
#define LIMIT 3
namespace causalcheck {
using Id = unsigned;
enum class Kind { kPut, kGet };
inline constexpr long kTries = 2;
struct Base {};
struct Options { int runs = 0; bool strict = false; };
int count(Id id, bool all = false);
template <class T> T twice(T value);
template <class T> concept Small = sizeof(T) < 4;
class Store : public Base {
 public:
  Store(int size);
  static Store* make(char name);
  virtual void put(Id key);
  int get() const noexcept;
  friend bool operator==(const Store&, const Store&);
 private:
  int size_;
  struct Row { int key; };
  void grow();
};
}
extern "C" { int point(const char* name); }
"""
# What is replaced, by what, and the declaration that has to be named.
BREAKS = [
    ("#define LIMIT 3", "", "macro LIMIT"),
    ("Id = unsigned", "Id = long", "alias Id"),
    ("kPut, kGet", "kPut", "Kind::kGet"),
    ("long kTries", "int kTries", "variable kTries"),
    ("int runs", "long runs", "Options::runs"),
    ("int runs = 0; bool strict = false;", "bool strict = false; int runs = 0;", "Options::strict"),
    ("bool all = false", "bool all", "count("),
    ("bool all = false", "bool all = false, int more = 0", "count("),
    ("int count(", "long count(", "count("),
    ("int count(", "int count(Id id); int count(", "ambiguous: function count("),
    ("twice(T value)", "twice(T value, T other)", "twice("),
    ("concept Small", "concept Tiny", "name Small"),
    (" : public Base", " : Base", "base Store"),
    ("Store(int size)", "Store(int size, int pages)", "constructor Store::Store("),
    ("Store(int size)", "explicit Store(int size)", "constructor Store::Store("),
    ("make(char name)", "make(char name, bool again = false)", "Store::make("),
    ("make(char name)", "make(char name) = delete", "Store::make("),
    ("static Store*", "Store*", "Store::make("),
    ("virtual void", "void", "Store::put("),
    ("put(Id key)", "put(Id key) = 0", "Store::put("),
    ("get() const", "get()", "Store::get("),
    (" noexcept", "", "Store::get("),
    ("  int get()", " private: int get()", "Store::get("),
    ("  int get()", " protected: int get()", "Store::get("),
    ("operator==", "operator<", "operator==("),
    ("int point(const char* name);", "", "point("),
]
ADDITIONS = [
    ("kPut, kGet", "kPut, kDelete, kGet"),
    ("int runs = 0;", "int runs = 0; int jobs = 1;"),
    ("Id id, bool all = false);", "unsigned renamed, const bool all = true) noexcept; void other();"),
    ("Id id, bool all = false);", "Id id); int count(Id id, bool all);"),
    ("make(char name)", "make(char name = 'a')"),
    ("Store(int size)", "Store(int size, int pages = 1)"),
    ("int size_;\n  struct Row { int key; };\n  void grow();", "long rows_;"),
]


class Declarations(ProgramTest):
    def setUp(self) -> None:
        super().setUp()
        self.needs(libclang.library(), "clang with its libclang")

    def test_all_that_was_released_is_declared(self) -> None:
        try:
            now = declarations.read_installed(declarations.ROOT)
        except SyntaxError as error:
            absent = re.search(r"'(libpq-fe.h|lmdb.h|sqlite3.h|(leveldb|rocksdb)/\w+.h)' file not found", str(error))
            self.needs(not absent, absent[1] if absent else "")
            raise
        lists = sorted(declarations.RELEASES.glob("*/declarations.txt"))
        self.assertGreaterEqual(len(lists), 2)
        broken = [f"{file.parent.name}, {text}" for file in lists for text in declarations.broken(declarations.read_list(file), now)]
        if broken:
            self.fail("\n".join(["Keep each as it was released, and add an overload or a new name:", *broken]))

    def parsed(self, header: str, other: str = "") -> declarations.Headers:
        self.write("store.h", header)
        self.write("other.h", "#pragma once\n" + other)
        return declarations.read_headers(self.folder, ["store.h", "other.h"])

    def broken_by(self, header: str, other: str = "") -> str:
        return "\n".join(declarations.broken(self.parsed(RELEASED).lines, self.parsed(header, other)))

    def test_each_planted_change_is_named(self) -> None:
        for old, new, named in BREAKS:
            with self.subTest(new or old):
                self.assertIn(named, self.broken_by(RELEASED.replace(old, new)))

    def test_additions_and_private_changes_pass(self) -> None:
        for old, new in ADDITIONS:
            with self.subTest(new):
                self.assertIn(old, RELEASED)
                self.assertEqual(self.broken_by(RELEASED.replace(old, new)), "")

    def test_a_declaration_may_move_only_to_an_included_header(self) -> None:
        rest, moved = RELEASED.replace("#define LIMIT 3", ""), "#define LIMIT 3"
        self.assertEqual(self.broken_by(rest, moved), "")
        self.assertIn("store.h: removed or changed: macro LIMIT", self.broken_by(rest.replace('#include "other.h"', ""), moved))
