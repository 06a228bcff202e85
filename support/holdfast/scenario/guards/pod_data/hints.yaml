# Signs that an application keeps its data in a store, whether or not holdfast can test that store.
# Each is a regular expression.

# Found in the name of a variable, the scheme of a URL, or the name of a Django backend.
products: postgres|mysql|mariadb|mongo|redis|valkey|amqp|rabbit|kafka|cassandra|dynamo|elasticsearch|sqlserver
ports: 5432|3306|6379|27017|5672|9092|1433|2379
