# shellcheck shell=bash
# Sourced by the scripts beside it. Shows how far a set-up or build is, and keeps the output of its tools in a log.

preset=release  # the one that is built

# start_log FILE
start_log() {
  progress_log=$1
  mkdir -p "$(dirname "$progress_log")"
  : >"$progress_log"
}

# work_of LINE: estimates the cost of a step of Ninja, in bytes of source. Units differ a hundredfold, and the largest come first.
work_of() {
  local object=${1#*Building CXX object } sources=() cost_of_headers=20000
  [ "$object" != "$1" ] || { echo 0 && return; }
  local unit=build/$preset/${object%.o}
  [ ! -f "$unit" ] || mapfile -t sources < <(sed -n 's/^#include "\(.*\)"$/\1/p' "$unit")
  echo $((cost_of_headers + $(cat /dev/null "${sources[@]}" | wc -c)))
}

# Reads the output of scripts/setup or scripts/build. A terminal gets one line with the share of `all_work` that is done, and a file
# a line every half minute. A build that ends within five seconds shows none.
show_progress() {
  local line due=$((SECONDS + 5)) pause=30 end='\n' is_shown=false work=0
  [ ! -t 1 ] || pause=0 end='\r'
  while IFS= read -r line; do
    if [[ $line =~ ^\[[0-9]+/[0-9]+\] ]]; then
      work=$((work + $(work_of "$line")))
      [ $SECONDS -ge $due ] || continue
      printf 'Compiling: %d%% after %d:%02d  %b' $((100 * work / (${all_work:-0} + 1))) $((SECONDS / 60)) $((SECONDS % 60)) "$end"
      due=$((SECONDS + pause)) is_shown=true
    elif [[ $line =~ ^(Installing(:\ |\ with\ npm|\ from\ conda)|Configuring\ build/) ]]; then
      echo "$line"
    fi
  done
  if $is_shown; then printf '%-50s\n' "The build ended after $SECONDS seconds."; fi
}

# with_progress COMMAND...: if the command fails, the end of the log is shown. Needs `set -o pipefail`.
with_progress() {
  local status=0
  NINJA_STATUS='[%f/%t] ' "$@" 2>&1 | tee -a "$progress_log" | show_progress >&2 || status=$?
  if [ $status -ne 0 ]; then
    sed '/^\[[0-9]*\/[0-9]*\] /d' "$progress_log" | tail -n 100 >&2
    echo "Failed: $*. Its whole output is in $progress_log." >&2
  fi
  return $status
}

# build_with_progress TARGET...: of `preset`, which has to be configured.
build_with_progress() {
  local line all_work=0
  while IFS= read -r line; do all_work=$((all_work + $(work_of "$line"))); done < <(ninja -C "build/$preset" -n "$@" 2>&1)
  with_progress scripts/build "$preset" "$@"
}
