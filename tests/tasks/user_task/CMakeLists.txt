overwatch_test(user_task
  SOURCES
    process_usage_test.cpp
    result_secrets_test.cpp
    user_task_test.cpp
  LINK overwatch::user_task
  RELEASE UserTaskTest.Flood UserTaskTest.HugeLine UserTaskTest.HugeResult)
