# The language standards and the compilers that support them. Clang uses the standard library of GCC.

set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none, and CMake leaves a scanned file out of its unity unit

set(oldest_GNU 16)
set(oldest_Clang 22)

# overwatch_require_compiler(program id version): stops the configuration if that compiler is too old.
function(overwatch_require_compiler program id version)
  if(DEFINED oldest_${id} AND version VERSION_LESS oldest_${id})
    message(FATAL_ERROR "${program} has version ${version}, but Overwatch needs GCC ${oldest_GNU}, or Clang ${oldest_Clang} "
      "together with GCC ${oldest_GNU}. Put it first on the PATH and delete ${CMAKE_BINARY_DIR}: see docs/install.md.")
  endif()
endfunction()

overwatch_require_compiler(${CMAKE_CXX_COMPILER} ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION})

# Clang looks for GCC below /usr only, where an older one may be.
set(gcc ${CMAKE_CXX_COMPILER})
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND PROJECT_IS_TOP_LEVEL)
  set(gcc g++)
  execute_process(COMMAND g++ -dumpfullversion
    OUTPUT_VARIABLE gcc_version OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  overwatch_require_compiler(g++ GNU ${gcc_version})
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  cmake_path(NORMAL_PATH gcc_directory)
  string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${gcc_directory}")
endif()

# Programs load the runtime libraries of that GCC, so the machine can keep its older ones. The packages bring their own.
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_CROSSCOMPILING)
  execute_process(COMMAND ${gcc} -print-file-name=libstdc++.so.6 OUTPUT_VARIABLE gcc_runtime COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET gcc_runtime PARENT_PATH gcc_runtime)
  cmake_path(NORMAL_PATH gcc_runtime)
  add_link_options(LINKER:-rpath,${gcc_runtime})
endif()
