package drill

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

// forecastRows returns a report's rows that set each predicted load beside the observed one.
func forecastRows(v *policy.EvacuationReport) (list [][2]string) {
	f := policy.ForecastOf(v.Checks)
	if f == nil {
		return nil
	}

	text := func(load *float64, missing string) string {
		if load == nil {
			return missing
		}
		return capacity.FormatLoad(*load)
	}

	for _, l := range f.Loads {
		row := "predicted " + text(l.Predicted, "unknown") + "; highest observed " + text(l.Observed, notMeasured)
		if l.Limit > 0 {
			row += "; capacity " + capacity.FormatLoad(l.Limit)
		}
		list = append(list, [2]string{"Load of " + l.Target, row + "; " + capacity.DescribeSources(f.Sources)})
	}
	return list
}
