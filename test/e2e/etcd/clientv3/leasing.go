// The check of leasing, with which a client owns the keys that it has read and answers from its cache.
package main

import (
	"fmt"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/leasing"
)

func newCache(client *clientv3.Client) clientv3.KV {
	cache, _, err := leasing.NewKV(client, "owners/")
	ok(err)
	return cache
}

func checkLeasing(client *clientv3.Client) {
	owner, other := newCache(client), newCache(client)
	for _, key := range []string{"bypassed", "own", "put", "txn", "delete", "range/1", "range/2"} {
		must(client.Put(ctx, key, "old"))
		equal(valueOf(owner, key), "old")
	}
	// A write that ignores the protocol goes unseen, which shows that the cache answers.
	must(client.Put(ctx, "bypassed", "new"))
	equal(valueOf(owner, "bypassed"), "old")

	// The owner works out the revisions and the version by itself.
	must(owner.Put(ctx, "own", "new"))
	equal(fmt.Sprint(must(owner.Get(ctx, "own")).Kvs), fmt.Sprint(must(client.Get(ctx, "own")).Kvs))

	must(other.Put(ctx, "put", "new"))
	equal(valueOf(owner, "put"), "new")
	isOld := clientv3.Compare(clientv3.Value("txn"), "=", "old")
	must(other.Txn(ctx).If(isOld).Then(clientv3.OpPut("txn", "new")).Else(clientv3.OpDelete("txn")).Commit())
	equal(valueOf(owner, "txn"), "new")
	must(other.Delete(ctx, "delete"))
	equal(valueOf(owner, "delete"), "")
	equal(must(other.Delete(ctx, "range/", clientv3.WithPrefix())).Deleted, int64(2))
	equal(valueOf(owner, "range/1")+valueOf(owner, "range/2"), "")
}
