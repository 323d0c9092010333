overwatch_library(tls OWN_HEADERS
  SOURCES
    certificate_authority.cpp certificates.cpp
  LINK overwatch::text OpenSSL::SSL)
