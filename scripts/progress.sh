# shellcheck shell=bash
# Sourced by the scripts beside it. Shows how far a set-up or build is, and keeps the output of its tools in a log.

# start_log FILE
start_log() {
  progress_log=$1
  mkdir -p "$(dirname "$progress_log")"
  : >"$progress_log"
}

# Reads the output of scripts/setup or scripts/build. A terminal gets one line that counts Ninja's steps, and a file
# a line every half minute. A build that ends within five seconds shows none.
show_progress() {
  local line due=$((SECONDS + 5)) pause=30 end='\n' is_shown=false
  [ ! -t 1 ] || pause=0 end='\r'
  while IFS= read -r line; do
    if [[ $line =~ ^\[([0-9]+)/([0-9]+)\] ]] && [ $SECONDS -ge $due ]; then
      printf 'Compiling: step %d of %d after %d:%02d  %b' "${BASH_REMATCH[@]:1}" $((SECONDS / 60)) $((SECONDS % 60)) "$end"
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
