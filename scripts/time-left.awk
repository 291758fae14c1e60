# Estimates the time that a build still needs. ./quickstart runs it.
# Usage: awk -v elapsed=SECONDS -v jobs=N -f scripts/time-left.awk WEIGHTS PLAN [LOG]
# PLAN is the output of `ninja -n`, and LOG that of the running build. Without LOG it prints only the minutes.

# The name of an object in scripts/unit-weights.txt, as scripts/build-time makes it.
function unit(path) {
  sub(/^.*CMakeFiles\//, "", path)
  sub(/\.dir\/(Unity\/unity_)?/, "/", path)
  sub(/(_cxx\.cxx|\.cpp|\.hxx)\.(o|gch)$/, "", path)
  return path
}

function weight(name) { return name in weights ? weights[name] : 3 }

FILENAME == ARGV[1] { if ($1 !~ /^#/) weights[$2] = $1; next }
!/Building CXX object/ { next }
FILENAME == ARGV[2] { total += weight(unit($NF)); next }
{ done += weight(unit($NF)) }

END {
  # At first the weights count as they are. Then this machine's pace takes over, or its compiler cache's.
  pace = (elapsed + 60) / (done + 60 * jobs)
  minutes = total > done ? int(((total - done) * pace + 59) / 60) : 0
  if (ARGC < 4) print minutes
  else if (minutes == 0) print "linking"
  else printf "%d %% compiled, about %d min left\n", 100 * done / total, minutes
}
