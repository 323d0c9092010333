overwatch_library(url OWN_HEADERS SOURCES url.cpp)
target_link_libraries(overwatch_url PRIVATE CURL::libcurl)
