# overwatch_require_compiled(name): adds the target `name`, which fails if a C or C++ source below the current directory
# belongs to none of the targets defined there so far. It searches at build time, so it also finds a file that was added
# without a change to a CMakeLists.txt. The target runs this file as a script.

if(CMAKE_SCRIPT_MODE_FILE)
  file(READ ${SOURCE_LIST} compiled)
  file(GLOB_RECURSE found ${FOLDER}/*.c ${FOLDER}/*.cc ${FOLDER}/*.cpp)
  list(FILTER found EXCLUDE REGEX "/node_modules/")
  list(REMOVE_ITEM found "" ${compiled})
  if(found)
    list(JOIN found "\n  " names)
    message(FATAL_ERROR "No target compiles these sources. Add them to the CMakeLists.txt of their folder:\n  ${names}")
  endif()
  return()
endif()

function(overwatch_require_compiled name)
  set(folders ${CMAKE_CURRENT_SOURCE_DIR})
  set(compiled)
  while(folders)
    list(POP_FRONT folders folder)
    get_directory_property(children DIRECTORY ${folder} SUBDIRECTORIES)
    list(APPEND folders ${children})
    get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
    foreach(target ${targets})
      get_target_property(sources ${target} SOURCES)
      foreach(source ${sources})
        cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder} NORMALIZE)
        list(APPEND compiled ${source})
      endforeach()
    endforeach()
  endwhile()
  set(list ${CMAKE_CURRENT_BINARY_DIR}/${name}.txt)
  file(WRITE ${list} "${compiled}")
  add_custom_target(${name} ALL VERBATIM
    COMMAND ${CMAKE_COMMAND} -DSOURCE_LIST=${list} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR} -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE}
    COMMENT "Checking that every source is compiled")
endfunction()
