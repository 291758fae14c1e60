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
