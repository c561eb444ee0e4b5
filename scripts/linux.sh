# shellcheck shell=bash
# Sourced first by the scripts beside it, to stop them on a system where no build can work.
if [[ $OSTYPE != linux* ]]; then
  echo "CausalCheck runs only on Linux, and this system is $OSTYPE. Use a container or virtual machine with Debian 12," >&2
  echo "or WSL 2 on Windows. See docs/reference/install.md." >&2
  exit 3
fi
