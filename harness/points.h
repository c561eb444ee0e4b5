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

#ifdef CAUSALCHECK_POINTS
#define CAUSALCHECK_BUGGIFY(name) (causalcheck_buggify(name) != 0)
#define CAUSALCHECK_SOMETIMES(name, condition) causalcheck_sometimes(name, (condition) ? 1 : 0)
#else
#define CAUSALCHECK_BUGGIFY(name) (sizeof(name) == 0)
#define CAUSALCHECK_SOMETIMES(name, condition) \
  ((void)sizeof(name), (void)sizeof((condition) ? 1 : 0))
#endif
