# The Python library against real nodes. Each module is a test.

# The tests write no bytecode, so each of their many processes would compile the library again.
add_test(NAME clients.python.compile
  COMMAND ${Python3_EXECUTABLE} -m compileall -qq ${PROJECT_SOURCE_DIR}/http/clients/python/overwatch)
set_tests_properties(clients.python.compile PROPERTIES LABELS default FIXTURES_SETUP python_bytecode)

# add_python_modules(folder label interpreter [NAME=VALUE...])
function(add_python_modules folder label interpreter)
  cmake_path(ABSOLUTE_PATH folder NORMALIZE OUTPUT_VARIABLE directory)
  file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${directory}/test_*.py)
  foreach(file ${files})
    cmake_path(GET file STEM module)
    string(REGEX REPLACE "test_(.*)\\.py" "\\1" name ${file})
    string(REPLACE / . name clients.python.${name})
    add_test(NAME ${name} COMMAND ${interpreter} -B -m unittest --buffer ${module} WORKING_DIRECTORY ${directory})
    set_tests_properties(${name} PROPERTIES LABELS ${label} SKIP_RETURN_CODE 77 TIMEOUT 900 COST 30
      FIXTURES_REQUIRED python_bytecode ENVIRONMENT "OVERWATCH_BINARY=$<TARGET_FILE:overwatch>;${ARGN}")
  endforeach()
endfunction()

add_python_modules(. default ${Python3_EXECUTABLE})
# These start a cluster or take long.
foreach(name cluster endings_property entity_examples manual_steps offline retries_property)
  set_tests_properties(clients.python.${name} PROPERTIES LABELS release COST 100)
endforeach()

set(support PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR})
# Debian installs Django, SQLAlchemy and the other frameworks for its own interpreter, which may not be first on the PATH.
add_python_modules(frameworks release /usr/bin/python3 ${support})
# These need packages that Debian 12 lacks, so their scripts install an interpreter.
foreach(folder django_tasks latest middleware)
  add_python_modules(${folder} release ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/python.sh ${support})
endforeach()

# The modules that depend most on the interpreter run again on the latest Python.
foreach(name everyday_forms hooks_and_logs places values)
  add_test(NAME clients.python.latest.${name} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/latest/python.sh -B -m unittest --buffer test_${name})
  set_tests_properties(clients.python.latest.${name} PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 900
    ENVIRONMENT OVERWATCH_BINARY=$<TARGET_FILE:overwatch>)
endforeach()
