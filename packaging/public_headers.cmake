# The headers that programs may include, and all of ours that these include. In this tree an
# include is given from the root ("storage/store.hpp"); in a program whose own tree has such a file,
# that one would be found. So the copies that others get include each other by the way from one to
# the other.

# Those of outbox and inbox, without the drivers'.
set(waybill_ends_headers net/ends/inbox.hpp net/ends/outbox.hpp net/ends/outbox_admin.hpp
                         net/ends/put.hpp net/ends/tables.hpp)

# What a header included in a release, and the product no longer needs there: HEADER=INCLUDED. Only the
# copies that others get include these, at their end.
set(waybill_released_includes
    actors/context.hpp=actors/figures/figures_board.hpp
    actors/context.hpp=actors/rules/alarms/near_limit.hpp
    actors/messages/common.hpp=actors/rules/alarms/alarm_book.hpp
    actors/messages/replicas.hpp=actors/rules/replication/election.hpp
    actors/messages.hpp=actors/messages/client_calls.hpp
    actors/messages/leader.hpp=actors/rules/delivery/delivery.hpp)

# waybill_read_public_header(RESULT SOURCE_DIRECTORY HEADER): its text, with those includes.
function(waybill_read_public_header result source_directory header)
  file(READ "${source_directory}/${header}" text)
  foreach(pair IN LISTS waybill_released_includes)
    if(pair MATCHES "^${header}=(.+)")
      string(APPEND text "\n#include \"${CMAKE_MATCH_1}\"\n")
    endif()
  endforeach()
  set(${result} "${text}" PARENT_SCOPE)
endfunction()

# waybill_public_headers(RESULT SOURCE_DIRECTORY HEADER…): these and all that they lead to.
function(waybill_public_headers result source_directory)
  set(wanted ${ARGN})
  set(found)
  while(wanted)
    list(POP_FRONT wanted header)
    if(header IN_LIST found)
      continue()
    endif()
    list(APPEND found ${header})
    waybill_read_public_header(text "${source_directory}" ${header})
    string(REGEX MATCHALL "#include \"[^\"]+\"" includes "${text}")
    foreach(include ${includes})
      string(REGEX REPLACE "#include \"([^\"]+)\".*" "\\1" include ${include})
      list(APPEND wanted ${include})
    endforeach()
  endwhile()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# waybill_write_public_header(SOURCE_DIRECTORY HEADER PLACE): unless PLACE has it already, so that
# nothing is compiled anew for it.
function(waybill_write_public_header source_directory header place)
  waybill_read_public_header(text "${source_directory}" ${header})
  get_filename_component(folder ${header} DIRECTORY)
  string(REGEX REPLACE "[^/]+" ".." to_root ${folder})
  string(REGEX REPLACE "#include \"" "#include \"${to_root}/" text "${text}")
  if(EXISTS "${place}")
    file(READ "${place}" present)
    if(present STREQUAL text)
      return()
    endif()
  endif()
  file(WRITE "${place}" "${text}")
endfunction()

# Headers that were released under another path: RELEASED=TODAY.
set(waybill_moved_headers
    actors/node/process_figures.hpp=actors/process_figures.hpp
    actors/rules/alarm_book.hpp=actors/rules/alarms/alarm_book.hpp
    actors/rules/alarms.hpp=actors/rules/alarms/alarms.hpp
    actors/rules/books/books_marks.hpp=actors/rules/books_marks.hpp
    actors/rules/delivery.hpp=actors/rules/delivery/delivery.hpp
    actors/rules/delivery/placement.hpp=config/placement.hpp
    actors/rules/election.hpp=actors/rules/replication/election.hpp
    actors/rules/ledger.hpp=actors/rules/books/ledger.hpp
    actors/rules/near_limit.hpp=actors/rules/alarms/near_limit.hpp
    actors/rules/placement.hpp=config/placement.hpp
    actors/rules/receipts.hpp=actors/rules/books/receipts.hpp
    actors/rules/replication.hpp=actors/rules/replication/replication.hpp
    actors/rules/restart_watch.hpp=actors/rules/alarms/restart_watch.hpp
    actors/rules/story.hpp=actors/rules/books/story.hpp
    actors/rules/transfers.hpp=actors/rules/delivery/transfers.hpp
    config/node_config.hpp=apps/node/node_config.hpp
    storage/entry.hpp=storage/model/entry.hpp
    storage/entry_cache.hpp=storage/model/entry_cache.hpp
    storage/error.hpp=storage/model/error.hpp
    storage/plain_batches.hpp=storage/model/plain_batches.hpp
    storage/records.hpp=storage/model/records.hpp
    storage/records_codec.hpp=storage/model/records_codec.hpp
    storage/tally.hpp=storage/model/tally.hpp
    storage/types.hpp=storage/model/types.hpp)

# waybill_write_forwarding_headers(RESULT DIRECTORY HEADER…): for each of these that was released
# under another path, a header at that path which includes it. RESULT: the files.
function(waybill_write_forwarding_headers result directory)
  set(written)
  foreach(move ${waybill_moved_headers})
    string(REGEX MATCH "(.+)=(.+)" move ${move})
    set(released ${CMAKE_MATCH_1})
    set(today ${CMAKE_MATCH_2})
    if(NOT today IN_LIST ARGN)
      continue()
    endif()
    get_filename_component(folder ${released} DIRECTORY)
    string(REGEX REPLACE "[^/]+" ".." to_root ${folder})
    file(CONFIGURE OUTPUT "${directory}/${released}" @ONLY CONTENT
         "// The released path of ${today}.\n#include \"${to_root}/${today}\"\n")
    list(APPEND written "${directory}/${released}")
  endforeach()
  set(${result} ${written} PARENT_SCOPE)
endfunction()
