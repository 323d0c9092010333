overwatch_library(notify
  SOURCES
    alert_message.cpp
    alert_reminder.cpp
    alertmanager_json.cpp
    apprise.cpp
    chat_json.cpp
    courier.cpp
    errands.cpp
    local_delivery.cpp
    mail_text.cpp
    node_alarms.cpp
    node_watch.cpp
    notifier.cpp
    receiver_directory.cpp
    receivers.cpp
    reload_retry.cpp
    replies.cpp
    secrets.cpp
    sentences.cpp
    stall_watch.cpp
    transfer.cpp
    transfer_guard.cpp
  LINK overwatch::system overwatch::handlers overwatch::user_task overwatch::actors_interfaces overwatch::actors_seams
       overwatch::actors_health
       overwatch::config overwatch::messages overwatch::text dep::json overwatch::curl_setup)
target_link_libraries(overwatch_notify PRIVATE dep::sodium)
