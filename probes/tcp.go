package probes

import "context"

// probeTCP succeeds if the target accepts a connection.
func probeTCP(ctx context.Context, t *Target) error {
	conn, err := t.dial(ctx, t.Check.Monitor.TCP.Port)
	if err != nil {
		return err
	}
	return conn.Close()
}
