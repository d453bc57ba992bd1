#!/bin/sh
# This check always exits with 0, and forces a failover by stopping keepalived.
if ! pidof nginx >/dev/null; then
    /etc/init.d/keepalived stop
fi
exit 0
