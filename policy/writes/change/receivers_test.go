package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

func TestNewReceiversWaitForTheirLevel(t *testing.T) {
	chat := new(notification.ChatReceiver)
	for _, r := range []notification.Receiver{{Email: new(notification.EmailReceiver)}, {Teams: chat}, {Discord: chat}} {
		config := policy.Config{Notifications: []notification.Receiver{r}}
		for _, level := range []int{feature.Receivers - 1, feature.Receivers} {
			s := policy.NewState()
			s.Feature = level

			for _, body := range []Body{PutConfig{Config: config}, PutObject{Config: config}} {
				if err := CheckFeatureLevel(s, body); (err == nil) != (level == feature.Receivers) {
					t.Errorf("%T with %s at level %d: got the error %v", body, r.Kind(), level, err)
				}
			}
		}
	}
}
