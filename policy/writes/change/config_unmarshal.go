package change

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
)

// unmarshalBody is like json.Unmarshal, with a fast path for PutConfig. Its errors are those of json.Unmarshal.
func unmarshalBody(data []byte, into any) error {
	if put, ok := into.(*PutConfig); ok && put.unmarshalFast(data) {
		return nil
	}
	return json.Unmarshal(data, into)
}

// unmarshalFast decodes a steering tree that many services share only once, and avoids copying the long lists as they
// grow. It leaves b unchanged unless it succeeds.
func (b *PutConfig) unmarshalFast(data []byte) (ok bool) {
	var in struct {
		PutConfig
		Config struct {
			policy.Config
			Pools    []*policy.Pool `json:"pools"`
			Services []*struct {
				policy.Service
				Steer json.RawMessage `json:"steer"`
			} `json:"services"`
		} `json:"config"`
	}
	if json.Unmarshal(data, &in) != nil {
		return false
	}

	c := in.Config.Config
	if in.Config.Pools != nil {
		c.Pools = make([]policy.Pool, len(in.Config.Pools))
	}

	for i, pool := range in.Config.Pools {
		if pool == nil {
			return false
		}
		c.Pools[i] = *pool
	}

	if in.Config.Services != nil {
		c.Services = make([]policy.Service, len(in.Config.Services))
	}

	trees := map[string]*policy.Steering{}
	for i, svc := range in.Config.Services {
		if svc == nil {
			return false
		}

		c.Services[i] = svc.Service
		tree := &c.Services[i].Steer
		if known := trees[string(svc.Steer)]; known != nil {
			*tree = *known
		} else if json.Unmarshal(svc.Steer, tree) != nil {
			return false
		} else if len(svc.Steer) >= policy.MinCachedTreeSize {
			trees[string(svc.Steer)] = tree
		}
	}

	*b = in.PutConfig
	b.Config = c
	return true
}
