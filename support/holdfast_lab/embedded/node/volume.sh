#!/bin/sh
# Manages size-limited volumes. Each is a file system in a file, loop-mounted on the volume's folder, so that
# filling a volume does not fill the host's disk.
# Usage, on a node: volume.sh make FOLDER BYTES | remove FOLDER | mount-all FOLDER
set -eu

# The kernel creates loop devices on demand, but nothing in a node creates their files in /dev.
name_devices() {
    number=0
    while [ "$number" -lt 128 ]; do   # all nodes share the host's devices, and one system can have nine volumes
        [ -e "/dev/loop$number" ] || mknod -m 660 "/dev/loop$number" b 7 "$number" || true
        number=$((number + 1))
    done
}

# Mount without write barriers, because other programs can stall the host's disk for a second or more. Synced
# writes stay in the host's page cache, which survives the loss of any node.
mount_disk() {
    mount -t ext4 -o loop,barrier=0 "$1.disk" "$1"
}

attach() {
    mkdir -p "$1"
    # The file system needs a repair only if the host itself lost power.
    mountpoint -q "$1" || mount_disk "$1" || { e2fsck -f -y "$1.disk" || true; mount_disk "$1"; }
    chmod 0777 "$1"
}

case $1 in
make)
    mkdir -p "$2"
    chmod 0777 "$2"
    [ -e /dev/loop-control ] || exit 0   # without loop devices, a volume is a plain folder with no size limit
    if [ ! -e "$2.disk" ]; then
        truncate -s "$3" "$2.new"
        # Reserve no blocks for root, and skip zeroing, because a sparse file already reads as zeros.
        mkfs.ext4 -q -m 0 -E lazy_itable_init=1,lazy_journal_init=1,nodiscard "$2.new"
        mv "$2.new" "$2.disk"
    fi
    attach "$2"
    rmdir "$2/lost+found" 2>/dev/null || true
    ;;
remove)
    ! mountpoint -q "$2" || umount "$2" || umount --lazy "$2"
    rm -rf "$2" "$2.disk" "$2.new"
    ;;
mount-all)
    name_devices
    for disk in "$2"/*.disk; do
        [ ! -e "$disk" ] || attach "${disk%.disk}"
    done
    ;;
esac
