module holdfast/dapr

go 1.26.0

require github.com/dapr/dapr v1.14.0
