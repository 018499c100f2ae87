// Holds database credentials with the Vault API's LifetimeWatcher.
package main

import (
	"errors"
	"log"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/vault/api"
)

func main() {
	client, err := api.NewClient(api.DefaultConfig())
	if err != nil {
		log.Fatal(err)
	}
	for {
		if err := hold(client); err != nil {
			// HashiCorp's samples end here, and suggest retries for production.
			if !slices.Contains(os.Args, "--mended") {
				log.Fatal(err)
			}
			log.Print("will retry: ", err)
			time.Sleep(2 * time.Second)
		}
	}
}

// hold logs in, reads credentials, and renews both until one watcher ends.
func hold(client *api.Client) error {
	client.ClearToken()
	token, err := client.Logical().Write("auth/approle/login", map[string]any{
		"role_id": os.Getenv("VAULT_ROLE_ID"), "secret_id": os.Getenv("VAULT_SECRET_ID"),
	})
	if err != nil {
		return err
	}
	if token == nil || token.Auth == nil {
		return errors.New("login returned no token")
	}
	client.SetToken(token.Auth.ClientToken)
	lease, err := client.Logical().Read("database/creds/workflow-readonly")
	if err != nil {
		return err
	}
	log.Print("new database credentials")
	done := make(chan error, 2)
	for _, secret := range []*api.Secret{token, lease} {
		watcher, err := client.NewLifetimeWatcher(&api.LifetimeWatcherInput{Secret: secret})
		if err != nil {
			return err
		}
		defer watcher.Stop()
		go watcher.Start()
		go func() { done <- <-watcher.DoneCh() }()
	}
	log.Print("watcher ended: ", <-done)
	return nil
}
