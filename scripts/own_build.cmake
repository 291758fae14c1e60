# How Waybill is built by itself: flags, warnings, sanitizers, tools that make it quicker. Another
# project that has it as a part of its own build reads nothing of this.
option(WAYBILL_SANITIZE "Build with ASan and UBSan" OFF)
option(WAYBILL_SANITIZE_THREADS "Build with ThreadSanitizer" OFF)
option(WAYBILL_WERROR "Compile with -Werror" OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# Backtraces and profiles name functions without debug information. Line tables cost a sixth of the
# time for actors: -DCMAKE_CXX_FLAGS=-g1 adds them.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2")
set(CMAKE_CXX_FLAGS_DEBUG "-Og -g1")
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1") # clang's -Og is -O1, which compiles far more slowly
endif()
# For sources off the message path (scripts/units.cmake). -O0 is no faster to compile, because every
# small inline function is then emitted.
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  set(WAYBILL_COLD_OPTIONS -Og)
endif()

find_program(WAYBILL_CCACHE ccache)
if(WAYBILL_CCACHE)
  # Another checkout of the same sources finds what this one has compiled: nothing compiled names
  # the folder that it was compiled in. `c++` may be a script, whose name and date tell ccache nothing.
  set(compiler_type gcc)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    set(compiler_type clang)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
      CCACHE_SLOPPINESS=pch_defines,time_macros,locale CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}
      CCACHE_COMPILERTYPE=${compiler_type} "CCACHE_COMPILERCHECK=%compiler% -v"
      CCACHE_NOHASHDIR=1 CCACHE_PCH_EXTSUM=1 ${WAYBILL_CCACHE})
  add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fpch-preprocess>
                      "$<$<COMPILE_LANG_AND_ID:CXX,Clang>:SHELL:-Xclang -fno-pch-timestamp>"
                      -ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang) # CMake would also name the header's source, by its full path
    set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
  endif()
endif()

# Some ninety programs are linked, and lld takes a third of ld's time for each.
find_program(WAYBILL_LLD ld.lld)
if(WAYBILL_LLD)
  add_link_options(-fuse-ld=lld)
endif()

# ./quickstart and ./check use the same flags, so that each finds what the other has put into the
# compiler cache. Instead of -Werror, ./check reads the compiler's messages, which ccache replays.
list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_CURRENT_LIST_DIR}/keep-warnings)
if(WAYBILL_WERROR)
  target_compile_options(waybill_options INTERFACE $<BUILD_INTERFACE:-Werror>)
endif()
target_compile_options(waybill_options INTERFACE
  "$<BUILD_INTERFACE:-Wall;-Wextra;-Wshadow=local;-Woverloaded-virtual>"
  $<BUILD_INTERFACE:-fdiagnostics-color=auto>)
# g++ suspects every function that takes a temporary and returns a reference.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  target_compile_options(waybill_options INTERFACE $<BUILD_INTERFACE:-Wno-dangling-reference>)
endif()
if(WAYBILL_SANITIZE)
  # The checks of every pointer for null, alignment and overflow take a third of the compile time.
  # ASan reports the use of a null or stray pointer too. Instrumented code deceives the warnings.
  target_compile_options(waybill_options INTERFACE -fsanitize=address,undefined
                         -fno-sanitize=null,alignment,pointer-overflow
                         -fno-sanitize-recover=undefined -fno-omit-frame-pointer -w)
  target_compile_definitions(waybill_options INTERFACE WAYBILL_SANITIZE)
  target_link_options(waybill_options INTERFACE -fsanitize=address,undefined)
  # The random tests spend their time in the hot units of these.
  set(WAYBILL_OPTIMISED_WITH_SANITIZERS waybill_nouns waybill_rules waybill_storage)
endif()
if(WAYBILL_SANITIZE_THREADS)
  # It cannot follow the fences in CAF's and KJ's headers, and g++ would say so for each.
  target_compile_options(waybill_options INTERFACE -fsanitize=thread -Wno-tsan -Wno-maybe-uninitialized)
  target_link_options(waybill_options INTERFACE -fsanitize=thread)
endif()

# In a unity build the optimiser sees more at once, and g++ takes more for a mistake that is none:
# its own std::string's copies, what only an empty optional would hold, a type that one source has
# for itself. The preset `dev` compiles source by source, with all warnings.
if(CMAKE_UNITY_BUILD)
  target_compile_options(waybill_options INTERFACE
    "$<BUILD_INTERFACE:-Wno-maybe-uninitialized;-Wno-restrict;-Wno-array-bounds;-Wno-stringop-overflow;-Wno-subobject-linkage>")
endif()

# g++ starts collecting garbage at 128 MiB, and marks the whole precompiled header each time.
# Starting at 1 GiB saves an eighth of the compile time.
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  target_compile_options(waybill_options INTERFACE $<BUILD_INTERFACE:--param=ggc-min-heapsize=1048576>)
endif()

# One compiler needs up to 2 GiB, and Ninja counts only processors.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
math(EXPR compilers "1 + ${memory_mib} / 2048")
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)
