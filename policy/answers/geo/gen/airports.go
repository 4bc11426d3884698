package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
)

// readAirports returns the coordinates of OurAirports' large and medium airports, by IATA code.
func readAirports(dir string) (map[string][2]float64, error) {
	var list []struct {
		IATA string `json:"iata_code"`
		Lat  string `json:"latitude_deg"`
		Lon  string `json:"longitude_deg"`
	}
	if err := readJSON(filepath.Join(dir, "airports.json"), &list); err != nil {
		return nil, err
	}

	code := regexp.MustCompile(`^[A-Z]{3}$`)
	airports := map[string][2]float64{}
	for _, a := range list {
		if !code.MatchString(a.IATA) {
			continue
		}

		lat, err := strconv.ParseFloat(a.Lat, 64)
		if err != nil {
			return nil, fmt.Errorf("airport %s: %w", a.IATA, err)
		}

		lon, err := strconv.ParseFloat(a.Lon, 64)
		if err != nil {
			return nil, fmt.Errorf("airport %s: %w", a.IATA, err)
		}
		if _, twice := airports[a.IATA]; twice {
			return nil, fmt.Errorf("two airports are called %s", a.IATA)
		}
		airports[a.IATA] = [2]float64{lat, lon}
	}

	return airports, nil
}

// readContinents returns OurAirports' continent for each country code.
func readContinents(dir string) (map[string]string, error) {
	var list []struct{ Code, Continent string }
	if err := readJSON(filepath.Join(dir, "countries.json"), &list); err != nil {
		return nil, err
	}
	continents := map[string]string{}
	for _, c := range list {
		continents[c.Code] = c.Continent
	}
	return continents, nil
}

func readJSON(file string, into any) error {
	b, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, into); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}
