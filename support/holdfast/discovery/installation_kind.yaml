# What sets one kind of installation apart from another, by the section of the profile.
# managers: keys of an entry that name what fails the store over.
# vendors:  words in the name of an image whose client signs in differently.
postgres:
  managers: [patroni, cnpg]
  vendors: [bitnami]
redis:
  managers: [sentinel, cluster]
