// Runs one check against any servers of etcd's API, and panics if it fails.
package main

import (
	"context"
	"flag"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/namespace"
)

var (
	endpoints = flag.String("endpoints", "", "HOST:PORT,...")
	prefix    = flag.String("prefix", "", "an unused prefix for all keys")
	user      = flag.String("user", "", "NAME:PASSWORD")
	ctx       = context.Background()
)

func main() {
	flag.Parse()
	time.AfterFunc(2*time.Minute, func() {
		debug.SetTraceback("all")
		panic("the check hangs")
	})
	checks := map[string]func(*clientv3.Client){
		"mutex":    checkMutex,
		"session":  checkSession,
		"election": checkElection,
		"stm":      checkSTM,
		"leasing":  checkLeasing,
		"failover": checkFailover,
	}
	checks[flag.Arg(0)](connect(flag.Arg(0), strings.Split(*endpoints, ",")...))
}

func connect(space string, addresses ...string) *clientv3.Client {
	name, password, _ := strings.Cut(*user, ":")
	client := must(clientv3.New(clientv3.Config{Endpoints: addresses, Username: name, Password: password}))
	client.KV = namespace.NewKV(client.KV, *prefix+space+"/")
	client.Watcher = namespace.NewWatcher(client.Watcher, *prefix+space+"/")
	return client
}

func ok(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](result T, err error) T {
	ok(err)
	return result
}

func equal(actual, expected any) {
	if actual != expected {
		panic(fmt.Sprintf("got %v, expected %v", actual, expected))
	}
}

// The channel is empty for as long as the work runs.
func background(work func() error) chan error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	return done
}

func valueOf(kv clientv3.KV, key string) string {
	for _, record := range must(kv.Get(ctx, key)).Kvs {
		return string(record.Value)
	}
	return ""
}

func waitForKeys(kv clientv3.KV, under string, count int64) {
	for must(kv.Get(ctx, under, clientv3.WithPrefix())).Count != count {
		time.Sleep(20 * time.Millisecond)
	}
}
