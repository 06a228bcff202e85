# MongoDB is under the Server Side Public License. It is fetched when this set-up is deployed, and not before.
- names: [localhost/holdfast/mongodb:1]
  containerfile: images/Containerfile
  conda: ["mongodb>=8.0,<8.1"]
  requirements: requirements.txt
