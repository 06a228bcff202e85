"""Sets `w` in the replica set's default write concern to the first argument. Run it in a member's container."""

import os
import sys

from pymongo import MongoClient

if __name__ == "__main__":
    user, password = os.environ["MONGO_INITDB_ROOT_USERNAME"], os.environ["MONGO_INITDB_ROOT_PASSWORD"]
    with MongoClient[dict[str, object]](os.environ["MEMBERS"].split(), username=user, password=password) as root:
        concern = {"w": int(sys.argv[1]) if sys.argv[1].isdigit() else sys.argv[1]}
        root.admin.command("setDefaultRWConcern", defaultWriteConcern=concern, writeConcern={"w": "majority"})
