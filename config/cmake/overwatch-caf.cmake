# CAF as the target `overwatch::caf`, for the tree and for the installed package. `overwatch_caf_problem` says why there is none.
find_package(Threads REQUIRED)
set(overwatch_caf_problem)
if(TARGET overwatch::caf)
  return()
endif()

find_path(OVERWATCH_CAF_INCLUDE caf/all.hpp)
if(OVERWATCH_CAF_INCLUDE)
  file(STRINGS ${OVERWATCH_CAF_INCLUDE}/caf/config.hpp overwatch_caf_version REGEX "define CAF_VERSION 1706$")
  if(NOT overwatch_caf_version)
    set(overwatch_caf_problem "${OVERWATCH_CAF_INCLUDE} has another version")
  endif()
else()
  set(overwatch_caf_problem "caf/all.hpp was not found")
endif()
foreach(library caf_openssl caf_io caf_core)
  find_library(OVERWATCH_${library} ${library})
  if(NOT OVERWATCH_${library} AND NOT overwatch_caf_problem)
    set(overwatch_caf_problem "${library} was not found")
  endif()
endforeach()
if(overwatch_caf_problem)
  string(PREPEND overwatch_caf_problem "CAF 0.17.6 is needed (Debian: libcaf-dev): ")
  return()
endif()

# Global, and without Threads::Threads, which is not: whoever gets the tree by FetchContent links it from a directory above.
add_library(overwatch::caf INTERFACE IMPORTED GLOBAL)
target_include_directories(overwatch::caf INTERFACE ${OVERWATCH_CAF_INCLUDE})
# CAF dereferences a null pointer to an empty tuple when it spawns an actor. Without optimization, libstdc++ aborts on that.
target_compile_definitions(overwatch::caf INTERFACE _GLIBCXX_NO_ASSERTIONS)
target_link_libraries(overwatch::caf INTERFACE ${OVERWATCH_caf_openssl} ${OVERWATCH_caf_io} ${OVERWATCH_caf_core}
  ${CMAKE_THREAD_LIBS_INIT})
