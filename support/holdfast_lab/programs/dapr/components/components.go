// Package components stands in for daprd's own list, which takes the libraries of every cloud to compile.
// These three are all that a reference system loads.
package components

import (
	"github.com/dapr/components-contrib/nameresolution/kubernetes"
	streams "github.com/dapr/components-contrib/pubsub/redis"
	values "github.com/dapr/components-contrib/state/redis"
	"github.com/dapr/dapr/pkg/components/nameresolution"
	"github.com/dapr/dapr/pkg/components/pubsub"
	"github.com/dapr/dapr/pkg/components/state"
)

func init() {
	nameresolution.DefaultRegistry.RegisterComponent(kubernetes.NewResolver, "kubernetes")
	pubsub.DefaultRegistry.RegisterComponent(streams.NewRedisStreams, "redis")
	state.DefaultRegistry.RegisterComponent(values.NewRedisStateStore, "redis")
}
