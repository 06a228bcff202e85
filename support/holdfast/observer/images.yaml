# The image for all of holdfast's own pods. It has none of their code, which they receive at run time.
# The second tag serves as another version of it: for a release, or for the observer of another team.
- names: [localhost/holdfast/observer:1, localhost/holdfast/observer:2]
  containerfile: Containerfile
