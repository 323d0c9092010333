overwatch_test(fs SOURCES file_system_test.cpp LINK overwatch::fs overwatch_process_support)
