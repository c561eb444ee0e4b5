# shellcheck shell=bash
# Sourced by the scripts beside it. If an environment made from environment.yml is active, conda_prefix is its
# directory, and CMake prefers its libraries to the system's. Otherwise, as in conda's base environment, it is empty.
conda_prefix=
if [ -n "${CONDA_PREFIX:-}" ] && [ -x "$CONDA_PREFIX/bin/g++" ] && [ -f "$CONDA_PREFIX/include/xxhash.h" ] &&
  [ -d "$CONDA_PREFIX/include/boost" ]; then
  conda_prefix=$CONDA_PREFIX
  export CMAKE_PREFIX_PATH=$conda_prefix${CMAKE_PREFIX_PATH:+:$CMAKE_PREFIX_PATH}
fi
