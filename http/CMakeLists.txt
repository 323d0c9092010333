# Each of these libraries includes only those before it.
add_subdirectory(civetweb)
add_subdirectory(json)
add_subdirectory(transport)
add_subdirectory(auth)
add_subdirectory(api)
add_subdirectory(compat)

# mcp/, page/ and status/ are compiled with the assembly, because a library of their own would cost each a translation unit.
overwatch_library(http
  SOURCES dispatcher.cpp openapi.cpp openapi/paths.cpp openapi/schemas.cpp reply_fields.cpp routes.cpp server.cpp
    mcp/mcp.cpp mcp/message.cpp mcp/tools.cpp mcp/wait.cpp page/page.cpp
    status/public_status.cpp status/status_routes.cpp status/status_source.cpp status/status_views.cpp
  LINK overwatch::http_compat)

include(openapi/merge.cmake)

# The files of the web UI become part of the binary, as a list in page/page.cpp. Type declarations are for tsc only.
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
