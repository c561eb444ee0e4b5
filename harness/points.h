#pragma once

// Named points for the source of a store, in C or C++ (docs/guide/points.md). This header needs no
// other, so a project may keep a copy. Define CAUSALCHECK_POINTS in the build of its tests.
//
//     if (CAUSALCHECK_BUGGIFY("write fails")) return EIO;
//     CAUSALCHECK_SOMETIMES("page splits", page->is_full);

#ifdef __cplusplus
extern "C" {
#endif
int causalcheck_buggify(const char* name);
void causalcheck_sometimes(const char* name, int is_true);
#ifdef __cplusplus
}
#endif

#if defined(CAUSALCHECK_POINTS) && defined(__cplusplus) && __cplusplus >= 201703L
// Each use of a macro announces itself when the program loads, so that a test can list the points
// that no run has reached. `source` is the text of the macro's first argument.
extern "C" __attribute__((weak)) void causalcheck_announce_point(const char* source);
extern "C++" {
template <class Site>
inline const bool causalcheck_is_announced = causalcheck_announce_point != nullptr &&
                                             (causalcheck_announce_point(Site::source()), true);
}
#define CAUSALCHECK_ANNOUNCE(text)                      \
  [] {                                                  \
    struct Site {                                       \
      static const char* source() { return text; }      \
    };                                                  \
    static_cast<void>(&causalcheck_is_announced<Site>); \
  }()
#else
#define CAUSALCHECK_ANNOUNCE(text) (void)0
#endif

#ifdef CAUSALCHECK_POINTS
#define CAUSALCHECK_BUGGIFY(name) (CAUSALCHECK_ANNOUNCE(#name), causalcheck_buggify(name) != 0)
#define CAUSALCHECK_SOMETIMES(name, condition) \
  (CAUSALCHECK_ANNOUNCE(#name), causalcheck_sometimes(name, (condition) ? 1 : 0))
#else
#define CAUSALCHECK_BUGGIFY(name) (sizeof(name) == 0)
#define CAUSALCHECK_SOMETIMES(name, condition) \
  ((void)sizeof(name), (void)sizeof((condition) ? 1 : 0))
#endif
