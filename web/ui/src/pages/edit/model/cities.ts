import clouds from 'virtual:clouds'

import { objectOf, textOf } from './json'

/** Common data centre locations, by airport. They are suggestions: a region can be anywhere. */
export const cities = Object.entries({
  IAD: 'Northern Virginia',
  CMH: 'Ohio',
  PDX: 'Oregon',
  SFO: 'San Francisco',
  LAX: 'Los Angeles',
  SEA: 'Seattle',
  JFK: 'New York',
  ORD: 'Chicago',
  DFW: 'Dallas',
  ATL: 'Atlanta',
  MIA: 'Miami',
  YYZ: 'Toronto',
  YUL: 'Montreal',
  MEX: 'Mexico City',
  FRA: 'Frankfurt',
  LHR: 'London',
  AMS: 'Amsterdam',
  DUB: 'Dublin',
  CDG: 'Paris',
  MAD: 'Madrid',
  MXP: 'Milan',
  ZRH: 'Zurich',
  ARN: 'Stockholm',
  HEL: 'Helsinki',
  WAW: 'Warsaw',
  SIN: 'Singapore',
  NRT: 'Tokyo',
  KIX: 'Osaka',
  ICN: 'Seoul',
  HKG: 'Hong Kong',
  TPE: 'Taipei',
  BOM: 'Mumbai',
  DEL: 'Delhi',
  CGK: 'Jakarta',
  DXB: 'Dubai',
  TLV: 'Tel Aviv',
  GRU: 'Sao Paulo',
  SCL: 'Santiago',
  BOG: 'Bogota',
  SYD: 'Sydney',
  MEL: 'Melbourne',
  AKL: 'Auckland',
  JNB: 'Johannesburg',
  CPT: 'Cape Town',
  LOS: 'Lagos',
  NBO: 'Nairobi',
}).map(([iata, name]) => ({ iata, name }))

export function placeText(place: unknown): string {
  const { iata, cloud, lat, lon } = objectOf(place)
  if (typeof cloud === 'string' && Object.hasOwn(clouds, cloud)) return `${cloud} (${clouds[cloud]})`
  const city = cities.find((c) => c.iata === iata)
  return city ? `${city.name} (${city.iata})` : [iata, cloud, lat, lon].map(textOf).filter(Boolean).join(', ')
}

/** The cloud regions whose name contains the text. `exact` ones, such as aws/us-east-1 for "us-east-1", come first. */
export function cloudRegions(text: string): { cloud: string; name: string; exact: boolean }[] {
  const typed = text.toLowerCase().replace(/\s+/, '/')
  const found = typed.length < 3 ? [] : Object.keys(clouds).filter((cloud) => cloud.includes(typed))
  return found
    .map((cloud) => {
      const name = cloud.slice(cloud.indexOf('/') + 1)
      return { cloud, name, exact: typed === cloud || typed === name }
    })
    .sort((a, b) => Number(b.exact) - Number(a.exact))
}

export const continents = {
  AF: 'Africa',
  AN: 'Antarctica',
  AS: 'Asia',
  EU: 'Europe',
  NA: 'North America',
  OC: 'Oceania',
  SA: 'South America',
}
