overwatch_library(actors_cluster
  SOURCES
    founding.cpp
    identity.cpp
    leader_balance.cpp
    link.cpp
    membership.cpp
    membership_identity.cpp
    membership_restored.cpp
    membership_roster.cpp
    peer_rules.cpp
    refounding.cpp
    server_registrar.cpp
    succession.cpp
  LINK overwatch::actors_seams overwatch::actors_state overwatch::actors_interfaces overwatch::actors_log
       overwatch::messages overwatch::config)
