// get_benchmark ENDPOINT times a get through the library, and through the bare stub.
//
// The node must speak no TLS. The two take turns, so that a busy moment costs both the same.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"sort"
	"time"

	"google.golang.org/grpc"

	"slipstream"
	pb "slipstream/v1"
)

const (
	key        = "benchmark:get"
	roundCount = 5_000
	timeout    = 10 * time.Second
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: get_benchmark ENDPOINT")
	}
	ctx := context.Background()
	channel, err := grpc.Dial(os.Args[1], grpc.WithInsecure(), grpc.WithNoProxy())
	check(err)
	stub := pb.NewKvServiceClient(channel)
	db, err := slipstream.New(slipstream.Config{Endpoints: os.Args[1:], Timeout: timeout})
	check(err)
	_, err = db.Put(ctx, key, make([]byte, 100), slipstream.WithTTL(time.Hour))
	check(err)

	var bareTimes, libraryTimes []time.Duration
	for round := 0; round < roundCount; round++ {
		bareTimes = append(bareTimes, timeOf(func() error {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			_, err := stub.Get(ctx, &pb.GetRequest{Key: []byte(key)})
			return err
		}))
		libraryTimes = append(libraryTimes, timeOf(func() error {
			_, err := db.Get(ctx, key)
			return err
		}))
	}
	bare, library := medianMicroseconds(bareTimes), medianMicroseconds(libraryTimes)
	fmt.Printf("bare stub %.1f us, library %.1f us, ratio %.3f\n", bare, library, library/bare)
}

func timeOf(get func() error) time.Duration {
	begin := time.Now()
	check(get())
	return time.Since(begin)
}

func medianMicroseconds(times []time.Duration) float64 {
	sort.Slice(times, func(i, j int) bool { return times[i] < times[j] })
	return float64(times[len(times)/2]) / float64(time.Microsecond)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
