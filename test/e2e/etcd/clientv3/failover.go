// The check of a killed leader. It prints "ready", and the caller closes its input once there is a new leader.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

func checkFailover(client *clientv3.Client) {
	var afterwards []func()
	// One client opens its streams at each member, so those of one break, whichever member leads.
	for _, address := range client.Endpoints() {
		pinned := connect(address, address)
		afterwards = append(afterwards, holdMutex(pinned), lead(pinned), cacheKey(pinned))
		pinned.SetEndpoints(client.Endpoints()...)
	}
	must(concurrency.NewSTM(client, appendToBoth))
	fmt.Println("ready")
	writeUntil(client, background(func() error {
		_, err := io.ReadAll(os.Stdin)
		return err
	}))
	// A session that outlives this lease has been renewed under the new leader.
	must(client.Put(ctx, "timer", "", clientv3.WithLease(must(client.Grant(ctx, ttlSeconds+1)).ID)))
	waitForKeys(client, "timer", 0)
	for _, check := range afterwards {
		check()
	}
}

func writeUntil(client *clientv3.Client, stop chan error) {
	acknowledged, unknown := len(valueOf(client, "left")), 0
	for len(stop) == 0 {
		limited, cancel := context.WithTimeout(ctx, 10*time.Second)
		if _, err := concurrency.NewSTM(client, appendToBoth, concurrency.WithAbortContext(limited)); err == nil {
			acknowledged++
		} else {
			unknown++
		}
		cancel()
	}
	// After this write, no transaction with an unknown outcome can commit any more.
	must(concurrency.NewSTM(client, appendToBoth))
	acknowledged++
	applied := len(valueOf(client, "left"))
	equal(len(valueOf(client, "right")), applied)
	if applied < acknowledged || applied > acknowledged+unknown {
		panic(fmt.Sprintf("%d applied, %d acknowledged, %d unknown", applied, acknowledged, unknown))
	}
}

func holdMutex(client *clientv3.Client) func() {
	holder, waiter := concurrency.NewMutex(newSession(client), "lock"), concurrency.NewMutex(newSession(client), "lock")
	ok(holder.Lock(ctx))
	locked := background(func() error { return waiter.Lock(ctx) })
	waitForKeys(client, "lock/", 2)
	return func() {
		equal(owns(client, holder), true)
		equal(len(locked), 0)
		ok(holder.Unlock(ctx))
		ok(<-locked)
		equal(owns(client, waiter), true)
	}
}

func lead(client *clientv3.Client) func() {
	leader, next := concurrency.NewElection(newSession(client), "poll"), concurrency.NewElection(newSession(client), "poll")
	ok(leader.Campaign(ctx, "a"))
	won := background(func() error { return next.Campaign(ctx, "c") })
	waitForKeys(client, "poll/", 2)
	observed := leader.Observe(ctx)
	equal(nextLeader(observed), "a")
	return func() {
		ok(leader.Proclaim(ctx, "b"))
		equal(nextLeader(observed), "b")
		equal(len(won), 0)
		ok(leader.Resign(ctx))
		ok(<-won)
		equal(nextLeader(observed), "c")
	}
}

func cacheKey(client *clientv3.Client) func() {
	owner := newCache(client)
	must(client.Put(ctx, "cached", "old"))
	equal(valueOf(owner, "cached"), "old")
	return func() {
		waitForKeys(client, "owners/", 1)
		must(newCache(client).Put(ctx, "cached", "new"))
		equal(valueOf(owner, "cached"), "new")
	}
}
