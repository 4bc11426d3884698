import { Grid, More } from '../fields/layout'
import { Name } from '../fields/Name'
import { type FieldSpec, type Spec, has } from '../fields/spec'
import { continents } from '../model/cities'

export const place: FieldSpec = {
  key: 'place', label: 'Location', type: 'place', hint: 'Type a city or a cloud region', wide: true,
  help: 'A city, airport code (FRA), cloud region (us-east-1) or latitude, longitude',
}

const watermark = { type: 'number', short: 'limit', when: has('capacity'), help: 'As a fraction of the capacity' } as const

export const capacity: FieldSpec[] = [
  { key: 'capacity/limit', short: 'limit', label: 'Capacity', type: 'number', hint: 'Unlimited', help: 'In the unit of the load you report' },
  { ...watermark, key: 'capacity/low', label: 'Take clients back below', hint: '0.8' },
  { ...watermark, key: 'capacity/high', label: 'Keep the load below', hint: '1' },
]

const options: Spec[] = [
  { key: 'provider', label: 'Provider', help: 'Who hosts the region, such as aws' },
  { key: 'continent', label: 'Continent', type: 'choice', options: continents, help: 'For quorums that span continents' },
  { key: 'azs', label: 'Availability zones', type: 'words', help: 'Separate with commas' },
  { key: 'downWhen/region', label: 'Region is down at', type: 'percent', hint: 'Off', help: 'Percent of its endpoints down' },
  { key: 'downWhen/az', label: 'Availability zone is down at', type: 'percent', hint: 'Off', help: 'Percent of its endpoints down' },
  ...capacity,
]

export function RegionFields({ at }: { at: string }) {
  return (
    <>
      <Grid at={at} specs={[place]}><Name at={at} list="regions" hint="eu-central" /></Grid>
      <More label="Region options" at={at} specs={options} />
    </>
  )
}
