# What building and testing need, from conda-forge: for a Linux without apt, or a user without root.
#   micromamba create -y -f environment.yml && micromamba activate causalcheck
name: causalcheck
channels:
  - conda-forge
  - nodefaults
dependencies:
  # Tools
  - binutils
  - cmake>=4.4
  - git
  - gxx>=16
  - lld
  - ninja
  - nodejs>=26
  - pkg-config
  - python>=3.11
  # Libraries
  - cli11
  - fmt
  - libboost-devel>=1.81
  - libiconv
  - libseccomp
  - nlohmann_json
  - pugixml
  - simdjson
  - xxhash
  - zlib
  - zstd
  # Client libraries of the built-in backends
  - leveldb
  - libcurl
  - libhiredis
  - libpq
  - libsqlite
  - lmdb
  - openssl
  - rocksdb
  # Tests and benchmarks
  - benchmark
  - gmock
  - gtest
  - pytest
  - rapidcheck
