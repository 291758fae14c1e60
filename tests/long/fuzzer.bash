# For the fuzzers' scripts, which source it at the root of the tree.

# build_fuzzer NAME SOURCE_OR_OPTION...: makes build/fuzz/NAME, with all of storage/model.
build_fuzzer() {
  local name=$1 compiler=(clang++-22 -std=c++23 -O1 -g1 -I. -Iscripts/patched -isystem build/fuzz
    -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=undefined)
  shift
  command -v ccache > /dev/null && compiler=(ccache "${compiler[@]}")
  capnp compile -oc++:build/fuzz storage/format.capnp
  # One unit, in the build's order: some of their local names hide others.
  { grep -o 'model/[a-z_]*[.]cpp' storage/CMakeLists.txt; echo format.capnp.c++; } |
    sed 's|.*|#include "storage/&"|' > build/fuzz/model.cpp
  "${compiler[@]}" -c build/fuzz/model.cpp -o "build/fuzz/$name-model.o"
  "${compiler[@]}" "$@" "build/fuzz/$name-model.o" -lcapnp -lkj -lxxhash -lzstd -o "build/fuzz/$name"
}

# run_fuzzer SECONDS COMMAND...: first the minimum of 100 inputs for each second, however long they take, and then more
# until the time is over. Without WAYBILL_TEST_SEED, libFuzzer draws a seed; it prints the seed in either case.
run_fuzzer() {
  local seconds=$1 end=$((SECONDS + $1)) seed=${WAYBILL_TEST_SEED:-0} left
  shift
  set -- "$@" -max_len=8192 -timeout=10 -print_final_stats=1
  "$@" -seed="$seed" -runs=$((seconds * 100))
  left=$((end - SECONDS))
  ((left <= 0)) || "$@" -seed=$((seed > 0 ? seed + 1 : 0)) -max_total_time="$left"
}
