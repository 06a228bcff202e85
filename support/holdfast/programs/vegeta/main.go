// Command vegeta asks one address at a planned rate, whatever becomes of earlier requests. It writes a JSON line for
// each request, in the words in which the suite's observer tells its attempts.
package main

import (
	"crypto/tls"
	"encoding/json"
	"log"
	"math"
	"os"
	"strings"
	"time"

	vegeta "github.com/tsenart/vegeta/v12/lib"
)

type plan struct {
	Target  vegeta.Target
	Rate    int      // requests a second
	Grows   int      // seconds at the beginning in which the rate rises evenly from nothing
	Seconds int      // of all requests
	Within  int      // seconds of one request
	Holds   []string // texts that each answer must have in it
}

// due is when a request is to begin, counted from 1 and from the beginning of all.
func (load plan) due(number uint64) time.Duration {
	n, rate, grows := float64(number), float64(load.Rate), float64(load.Grows)
	seconds := grows/2 + n/rate
	if seconds < grows {
		seconds = math.Sqrt(2 * grows * n / rate)
	}
	return time.Duration(seconds * float64(time.Second))
}

// pacer keeps vegeta to the plan.
type pacer struct{ plan }

// Pace says how long to wait for the next request.
func (load pacer) Pace(elapsed time.Duration, hits uint64) (time.Duration, bool) {
	return max(0, load.due(hits+1)-elapsed), false
}

// Rate is for reports of vegeta's own, which nobody reads.
func (load pacer) Rate(time.Duration) float64 { return float64(load.plan.Rate) }

func main() {
	var load plan
	if err := json.Unmarshal([]byte(os.Getenv("LOAD_PLAN")), &load); err != nil {
		log.Fatal(err)
	}
	targets, kept := vegeta.NewStaticTargeter(load.Target), int64(0) // bytes of an answer, which is read to its end
	if len(load.Holds) > 0 {
		kept = -1 // all of them
	}
	// An entrance that is called by its address chooses the site by the name in the handshake. Whom it trusts is not
	// the question here.
	name, _, _ := strings.Cut(load.Target.Header.Get("Host"), ":")
	handshake := vegeta.TLSConfig(&tls.Config{ServerName: name, InsecureSkipVerify: true})
	attacker := vegeta.NewAttacker(vegeta.Timeout(span(load.Within)), vegeta.MaxBody(kept), handshake)
	lines := json.NewEncoder(os.Stdout)
	began := time.Now()
	for one := range attacker.Attack(targets, pacer{load}, span(load.Seconds), "") {
		for _, text := range load.Holds {
			if one.Error == "" && !strings.Contains(string(one.Body), text) {
				one.Error = "the page was wrong, it did not show " + text
			}
		}
		lines.Encode(attempt(one, began.Add(load.due(one.Seq+1))))
	}
}

// attempt has times in seconds of the wall clock. It is ok when the answer, after redirects, is no refusal.
func attempt(one *vegeta.Result, planned time.Time) map[string]any {
	outcome := "ok"
	if one.Error != "" {
		outcome = "fail"
	}
	// What stands before the cause of an error differs by request: addresses and ports.
	causes := strings.Split(one.Error, ": ")
	return map[string]any{
		"seq": one.Seq, "planned": seconds(planned), "start": seconds(one.Timestamp), "end": seconds(one.End()),
		"outcome": outcome, "error": causes[len(causes)-1],
		"status": one.Code, "instance": one.Headers.Get("X-Served-By"),
	}
}

func span(seconds int) time.Duration { return time.Duration(seconds) * time.Second }

func seconds(moment time.Time) float64 { return float64(moment.UnixMicro()) / 1e6 }
