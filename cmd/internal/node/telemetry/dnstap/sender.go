// Package dnstap sends a sample of queries to a dnstap collector, each with the endpoint that it got and why. Samples
// that the collector cannot take are counted and dropped.
//
// It only reads the DNS server's tap, and must never delay a query. Start reading at [Sender.Run].
package dnstap

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	pb "github.com/dnstap/golang-dnstap"
	framestream "github.com/farsightsec/golang-framestream"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/dnsserver"
)

const (
	drainEvery      = 20 * time.Millisecond
	retryEvery      = time.Second
	warnEvery       = 10 * time.Minute
	ioTimeout       = 5 * time.Second        // for each read from and write to the collector
	shutdownTimeout = 250 * time.Millisecond // for the last samples; a restart waits for this

	// sleepFactor is the sender's pause after a drain, as a multiple of the drain's duration. It leaves the CPU to
	// queries.
	sleepFactor = 3
)

// Sender streams samples to one dnstap collector. It is a prometheus.Collector.
type Sender struct {
	config  Config
	tap     *dnsserver.Tap
	log     *slog.Logger
	encoder encoder

	connected  atomic.Int32
	sent, lost atomic.Uint64
}

// New starts to sample a server's queries. The configuration must be valid.
func New(c Config, server *dnsserver.Server, node, version string, log *slog.Logger) *Sender {
	return &Sender{
		config: c, tap: server.StartTap(c.sampleEvery()), log: log.With("collector", c.Address),
		encoder: encoder{identity: []byte(node), version: []byte("meridian " + version), every: c.sampleEvery()},
	}
}

// Run sends samples until ctx ends, and reconnects after every failure.
func (s *Sender) Run(ctx context.Context) {
	var warned time.Time
	for ctx.Err() == nil {
		err := s.stream(ctx)
		if ctx.Err() == nil && time.Since(warned) > warnEvery {
			warned = time.Now()
			s.log.Warn("cannot send to the dnstap collector; dropping samples and retrying every second", "error", err)
		}
		s.tap.Drain(func(*dnsserver.TapSample) { s.lost.Add(1) })
		timing.Sleep(ctx, retryEvery)
	}
}

// stream connects to the collector and sends samples until the connection fails or ctx ends.
func (s *Sender) stream(ctx context.Context) error {
	network, address := s.config.collectorAddr()
	conn, err := (&net.Dialer{Timeout: ioTimeout}).DialContext(ctx, network, address)
	if err != nil {
		return err
	}
	defer conn.Close()

	stop := context.AfterFunc(ctx, func() { time.AfterFunc(shutdownTimeout, func() { conn.Close() }) })
	defer stop()

	stream, err := framestream.NewWriter(conn, &framestream.WriterOptions{
		ContentTypes: [][]byte{pb.FSContentType}, Bidirectional: true, Timeout: ioTimeout,
	})
	if err != nil {
		return fmt.Errorf("the collector did not accept a bidirectional dnstap stream: %w", err)
	}

	s.connected.Store(1)
	defer s.connected.Store(0)

	for {
		began, last := time.Now(), ctx.Err() != nil
		if err := s.drain(stream); err != nil {
			return err
		}
		if last {
			return stream.Close()
		}
		timing.Sleep(ctx, min(max(drainEvery, sleepFactor*time.Since(began)), ioTimeout))
	}
}

// drain writes all buffered samples, and counts them as sent or lost.
func (s *Sender) drain(stream *framestream.Writer) (err error) {
	var taken uint64
	s.tap.Drain(func(t *dnsserver.TapSample) {
		taken++
		if err == nil {
			err = s.encoder.write(stream, t)
		}
	})

	if err == nil {
		err = stream.Flush()
	}
	if err != nil {
		s.lost.Add(taken)
		return err
	}

	s.sent.Add(taken)
	return nil
}

var (
	connectedDesc = prometheus.NewDesc("meridian_dnstap_connected", "1 while the node is connected to its dnstap collector.", nil, nil)
	samplesDesc   = prometheus.NewDesc("meridian_dnstap_samples_total", "Queries sampled for dnstap. The result is `sent` or `dropped`.", []string{"result"}, nil)
)

// Describe implements prometheus.Collector.
func (s *Sender) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(s, ch) }

// Collect implements prometheus.Collector.
func (s *Sender) Collect(ch chan<- prometheus.Metric) {
	ch <- prometheus.MustNewConstMetric(connectedDesc, prometheus.GaugeValue, float64(s.connected.Load()))
	ch <- prometheus.MustNewConstMetric(samplesDesc, prometheus.CounterValue, float64(s.sent.Load()), "sent")
	ch <- prometheus.MustNewConstMetric(samplesDesc, prometheus.CounterValue, float64(s.lost.Load()+s.tap.Dropped()), "dropped")
}
