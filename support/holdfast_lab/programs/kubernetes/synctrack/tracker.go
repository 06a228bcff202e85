// Package synctrack stands in for the package of this name in client-go, in the
// one file of Contour that uses it. Since client-go 0.36 that tracker wants to
// be told when the informers have synced; Contour expects one that asks them.
package synctrack

import "sync/atomic"

// SingleFileTracker knows whether all objects of the informers' first lists are processed.
type SingleFileTracker struct {
	// UpstreamHasSynced says whether the informers have handed all of them over.
	UpstreamHasSynced func() bool
	open              atomic.Int64
}

// Start notes that one was handed over.
func (t *SingleFileTracker) Start() { t.open.Add(1) }

// Finished notes that one is processed.
func (t *SingleFileTracker) Finished() { t.open.Add(-1) }

// HasSynced asks the informers first: until they have synced, more may come.
func (t *SingleFileTracker) HasSynced() bool { return t.UpstreamHasSynced() && t.open.Load() == 0 }
