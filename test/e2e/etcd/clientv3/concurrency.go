// The checks of mutexes, sessions, elections and STM.
package main

import (
	"context"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
)

// Long enough for an election on a busy machine.
const ttlSeconds = 15

func newSession(client *clientv3.Client) *concurrency.Session {
	return must(concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds)))
}

func owns(client *clientv3.Client, mutex *concurrency.Mutex) bool {
	return must(client.Txn(ctx).If(mutex.IsOwner()).Commit()).Succeeded
}

func nextLeader(observed <-chan clientv3.GetResponse) string {
	return string((<-observed).Kvs[0].Value)
}

func checkMutex(client *clientv3.Client) {
	enqueue := func(within context.Context, position int64) (*concurrency.Mutex, chan error) {
		mutex := concurrency.NewMutex(newSession(client), "lock")
		locked := background(func() error { return mutex.Lock(within) })
		waitForKeys(client, "lock/", position)
		return mutex, locked
	}
	impatient, giveUp := context.WithCancel(ctx)
	first, firstLocked := enqueue(ctx, 1)
	_, gaveUp := enqueue(impatient, 2)
	second, secondLocked := enqueue(ctx, 3)
	_, thirdLocked := enqueue(ctx, 4)
	ok(<-firstLocked)
	giveUp()
	equal(<-gaveUp, context.Canceled)
	waitForKeys(client, "lock/", 3)
	// The holder keeps its place when it asks again.
	ok(first.Lock(ctx))
	equal(len(secondLocked), 0)
	ok(first.Unlock(ctx))
	ok(<-secondLocked)
	equal(owns(client, second), true)
	equal(len(thirdLocked), 0)
	ok(second.Unlock(ctx))
	ok(<-thirdLocked)
}

func checkSession(client *clientv3.Client) {
	abandoned := must(concurrency.NewSession(client, concurrency.WithTTL(5)))
	old := concurrency.NewMutex(abandoned, "lock")
	ok(old.Lock(ctx))
	abandoned.Orphan()
	session := newSession(client)
	mutex := concurrency.NewMutex(session, "lock")
	ok(mutex.Lock(ctx))
	equal(owns(client, old), false)
	equal(old.Lock(ctx), rpctypes.ErrLeaseNotFound)
	must(client.Revoke(ctx, session.Lease()))
	<-session.Done()
	equal(owns(client, mutex), false)
}

func checkElection(client *clientv3.Client) {
	session := newSession(client)
	first, second := concurrency.NewElection(newSession(client), "poll"), concurrency.NewElection(session, "poll")
	_, err := first.Leader(ctx)
	equal(err, concurrency.ErrElectionNoLeader)
	observed := second.Observe(ctx)
	ok(first.Campaign(ctx, "a"))
	equal(nextLeader(observed), "a")
	won := background(func() error { return second.Campaign(ctx, "c") })
	waitForKeys(client, "poll/", 2)
	ok(first.Proclaim(ctx, "b"))
	equal(nextLeader(observed), "b")
	equal(len(won), 0)
	ok(first.Resign(ctx))
	ok(<-won)
	equal(nextLeader(observed), "c")
	ok(session.Close())
	equal(second.Proclaim(ctx, "d"), concurrency.ErrElectionNotLeader)
}

// Makes two values one byte longer.
func appendToBoth(stm concurrency.STM) error {
	stm.Put("left", stm.Get("left")+"x")
	stm.Put("right", stm.Get("right")+"x")
	return nil
}

func checkSTM(client *clientv3.Client) {
	const writers = 8
	levels := []concurrency.Isolation{concurrency.SerializableSnapshot, concurrency.Serializable, concurrency.RepeatableReads}
	for _, level := range levels {
		isolation := concurrency.WithIsolation(level)
		must(client.Delete(ctx, "left", clientv3.WithFromKey()))
		attempts := 0
		must(concurrency.NewSTM(client, func(stm concurrency.STM) error {
			stm.Get("left")
			if attempts++; attempts == 1 {
				must(concurrency.NewSTM(client, appendToBoth))
			}
			return appendToBoth(stm)
		}, isolation))
		equal(attempts, 2)
		var all []chan error
		for i := 0; i < writers; i++ {
			all = append(all, background(func() error {
				_, err := concurrency.NewSTM(client, appendToBoth, isolation)
				return err
			}))
		}
		for _, done := range all {
			ok(<-done)
		}
		equal(len(valueOf(client, "left")), 2+writers)
		equal(len(valueOf(client, "right")), 2+writers)
	}
}
