# Sourced in a guest of several (machines.sh): does for ever what /vm/do says; /vm/done has the output, /vm/status the exit status.
mkfifo /dev/shm/never   # an emulated processor would be kept busy by starting `sleep`
while :; do
  if [[ -e /vm/do ]]; then
    mv /vm/do /vm/doing
    bash /vm/doing >/vm/output 2>&1 </dev/null
    echo $? >/vm/status
    mv /vm/output /vm/done
  fi
  read -r -t 0.2 <>/dev/shm/never || true
done
