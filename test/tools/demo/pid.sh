#!/bin/sh
# Prints the process id of a server of the demo. Without an argument, it lists them all.
#
#   pid master             the active master
#   pid meta               the region server of hbase:meta
#   pid leader             the leader of three members
#   pid localhost:16020    a server by its name
cd "$(dirname "$0")/../pids" || exit
case $1 in
  '') for name in *; do echo "$(cat "$name") $name"; done; exit ;;
  master) name=$(hquorum masters | awk '$1 == "active" { print $2; exit }') ;;
  meta) name=$(hquorum meta | awk '$1 == "0" { print $2; exit }') ;;
  leader) name=$(hquorum status | sed -n 's/^quorum .*, \(n[0-9]\) leads.*/\1/p') ;;
  *) name=$1 ;;
esac
if [ ! -f "$name" ]; then
  echo "pid: no $1 is running now. These are:" * >&2
  exit 1
fi
cat "$name"
