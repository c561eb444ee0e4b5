# Defines the target LMDB::lmdb where LMDB is installed. LMDB comes with no CMake package, and only some distributions
# add a pkg-config file.
find_path(LMDB_INCLUDE_DIR lmdb.h)
find_library(LMDB_LIBRARY lmdb)
if(LMDB_INCLUDE_DIR AND LMDB_LIBRARY)
  set(LMDB_FOUND TRUE)
  if(NOT TARGET LMDB::lmdb)
    add_library(LMDB::lmdb UNKNOWN IMPORTED GLOBAL)
    set_target_properties(LMDB::lmdb PROPERTIES
      IMPORTED_LOCATION ${LMDB_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${LMDB_INCLUDE_DIR})
  endif()
else()
  set(LMDB_FOUND FALSE)
endif()
