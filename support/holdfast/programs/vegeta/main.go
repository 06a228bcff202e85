// Command vegeta sends requests to one URL at a planned rate, without waiting for earlier responses. It writes one
// JSON line per request, in the format of the observer's journal.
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
	Rate    int      // requests per second
	Grows   int      // seconds of linear ramp-up from zero
	Seconds int      // total duration
	Within  int      // timeout of one request, in seconds
	Holds   []string // texts that each response must contain
}

// due returns the scheduled start of a request, relative to the start of the load. The first request has number 1.
func (load plan) due(number uint64) time.Duration {
	n, rate, grows := float64(number), float64(load.Rate), float64(load.Grows)
	seconds := grows/2 + n/rate
	if seconds < grows {
		seconds = math.Sqrt(2 * grows * n / rate)
	}
	return time.Duration(seconds * float64(time.Second))
}

// pacer makes vegeta follow the plan's schedule.
type pacer struct{ plan }

// Pace says how long to wait for the next request.
func (load pacer) Pace(elapsed time.Duration, hits uint64) (time.Duration, bool) {
	return max(0, load.due(hits+1)-elapsed), false
}

// Rate is required by vegeta's Pacer interface. holdfast does not use it.
func (load pacer) Rate(time.Duration) float64 { return float64(load.plan.Rate) }

func main() {
	var load plan
	if err := json.Unmarshal([]byte(os.Getenv("LOAD_PLAN")), &load); err != nil {
		log.Fatal(err)
	}
	targets := vegeta.NewStaticTargeter(load.Target)
	maxBody := int64(0) // bytes of each response to keep; the rest is read and discarded
	if len(load.Holds) > 0 {
		maxBody = -1 // no limit
	}
	// An ingress that is called by its IP address selects the site by SNI. This test does not check its certificate.
	name, _, _ := strings.Cut(load.Target.Header.Get("Host"), ":")
	handshake := vegeta.TLSConfig(&tls.Config{ServerName: name, InsecureSkipVerify: true})
	attacker := vegeta.NewAttacker(vegeta.Timeout(duration(load.Within)), vegeta.MaxBody(maxBody), handshake)
	lines := json.NewEncoder(os.Stdout)
	began := time.Now()
	for result := range attacker.Attack(targets, pacer{load}, duration(load.Seconds), "") {
		for _, text := range load.Holds {
			if result.Error == "" && !strings.Contains(string(result.Body), text) {
				result.Error = "the page was wrong, it did not show " + text
			}
		}
		lines.Encode(attempt(result, began.Add(load.due(result.Seq+1))))
	}
}

// attempt returns a request's journal entry, with Unix times. It is "ok" if the response, after redirects, is no error.
func attempt(result *vegeta.Result, planned time.Time) map[string]any {
	outcome := "ok"
	if result.Error != "" {
		outcome = "fail"
	}
	// Keep only the root cause: the text before it has addresses and ports, which differ between requests.
	causes := strings.Split(result.Error, ": ")
	return map[string]any{
		"seq": result.Seq, "planned": unixSeconds(planned),
		"start": unixSeconds(result.Timestamp), "end": unixSeconds(result.End()),
		"outcome": outcome, "error": causes[len(causes)-1],
		"status": result.Code, "instance": result.Headers.Get("X-Served-By"),
	}
}

func duration(seconds int) time.Duration { return time.Duration(seconds) * time.Second }

func unixSeconds(moment time.Time) float64 { return float64(moment.UnixMicro()) / 1e6 }
