overwatch_test(doctor
  SOURCES ../command_run.cpp ../stub_node.cpp ../../config/tls/made_certificates.cpp certificates_check_test.cpp clock_check_test.cpp cluster_check_test.cpp
          configuration_check_test.cpp data_check_test.cpp disk_check_test.cpp doctor_command_test.cpp
          limits_check_test.cpp node_check_test.cpp ports_check_test.cpp secrets_check_test.cpp separate_look_test.cpp
          subject_test.cpp work_check_test.cpp
  LINK overwatch::cli overwatch_process_support)
