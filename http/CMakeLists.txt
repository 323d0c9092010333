# Each of these libraries includes only those before it.
add_subdirectory(civetweb)
add_subdirectory(json)
add_subdirectory(transport)
add_subdirectory(auth)
add_subdirectory(api)
add_subdirectory(compat)

# mcp/ and page/ are compiled with the assembly, because a library of their own would cost each a translation unit.
overwatch_library(http
  SOURCES dispatcher.cpp openapi.cpp routes.cpp server.cpp mcp/mcp.cpp mcp/message.cpp mcp/tools.cpp mcp/wait.cpp page/page.cpp
  LINK overwatch::http_compat)

# The description of the API becomes part of the binary, as a string literal in http/openapi.cpp. How every route may
# refuse a request is said once, and gets to each operation here: in the words of Heady where its clients ask.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json openapi_refusals.json)
file(READ openapi.json openapi_json)
file(READ openapi_refusals.json refusals)
string(REGEX REPLACE "^{\n *|\n}\n$" "" refusals "${refusals}")
string(REPLACE "\n  " "\n          " refusals "${refusals}")
string(REPLACE "\"x-refusals\": \"usual\"" "${refusals}" openapi_json "${openapi_json}")
string(REGEX REPLACE "responses/[A-Za-z]+" "responses/HeadyRefusal" refusals "${refusals}")
string(REPLACE "\"x-refusals\": \"heady\"" "${refusals}" openapi_json "${openapi_json}")
file(CONFIGURE OUTPUT openapi.json CONTENT "@openapi_json@" @ONLY)
file(CONFIGURE OUTPUT openapi_text.inc CONTENT "R\"openapi(@openapi_json@)openapi\"sv\n" @ONLY)

# So do the files of the page, as a list in http/page/page.cpp. Type declarations are for tsc only.
file(GLOB_RECURSE page_files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/page/files page/files/*)
list(FILTER page_files EXCLUDE REGEX "\\.d\\.ts$")
set(page_list)
foreach(name IN LISTS page_files)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS page/files/${name})
  file(READ page/files/${name} text)
  string(SHA256 hash "${text}")
  string(SUBSTRING ${hash} 0 16 hash)
  if(name STREQUAL "index.html")
    set(hash hash-of-all) # a page that is open asks for this one, and has to hear of a change in any
  endif()
  string(APPEND page_list "{\"${name}\", \"${hash}\", R\"page_file(${text})page_file\"},\n")
endforeach()
string(SHA256 hash "${page_list}")
string(SUBSTRING ${hash} 0 16 hash)
string(REPLACE "\"hash-of-all\"" "\"${hash}\"" page_list "${page_list}")
file(CONFIGURE OUTPUT page_files.inc CONTENT "@page_list@" @ONLY)

target_include_directories(overwatch_http PRIVATE ${PROJECT_BINARY_DIR})
target_compile_options(overwatch_http PRIVATE -Wno-overlength-strings)
