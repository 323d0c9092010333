overwatch_library(user_task LOOPS
  SOURCES
    command_options.cpp
    command_output.cpp
    parents_file.cpp
    result_secrets.cpp
    user_task.cpp
    command_steps.cpp
  LINK overwatch::system overwatch::handlers overwatch::actors_seams overwatch::config overwatch::text dep::sodium)
