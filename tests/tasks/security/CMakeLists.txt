overwatch_test(security
  SOURCES
    baseline_test.cpp
    certificates.cpp
    parsers_test.cpp
    planted_test.cpp
    prepared_root.cpp
    programs_test.cpp
    scan_test.cpp
  LINK overwatch::security OpenSSL::Crypto dep::zlib
  RELEASE ParsersTest.LargeText ProgramsTest.Debsecan ProgramsTest.PackagesThatCouldNot)
