import { Grid, More } from '../fields/layout'
import { Name } from '../fields/Name'
import { type FieldSpec, type Spec, has } from '../fields/spec'
import { continents } from '../model/cities'

export const place: FieldSpec = {
  key: 'place',
  label: 'Location',
  type: 'place',
  hint: 'Type a city or a cloud region',
  wide: true,
  help: 'A city, airport code (FRA), cloud region (us-east-1) or latitude, longitude',
}

const watermark = {
  type: 'number',
  short: 'limit',
  when: has('capacity'),
  help: 'A fraction of the capacity, such as 0.8 for 80 %',
} as const

export const capacity: FieldSpec[] = [
  {
    key: 'capacity/limit',
    short: 'limit',
    label: 'Capacity',
    type: 'number',
    hint: 'Unlimited',
    help: 'Use the same unit as the load that you report to Meridian, such as requests per second',
  },
  { ...watermark, key: 'capacity/low', label: 'Bring clients back when load is below', hint: '0.8' },
  { ...watermark, key: 'capacity/high', label: 'Keep the load below', hint: '1' },
]

const options: Spec[] = [
  { key: 'provider', label: 'Provider', help: 'Who hosts the region, such as aws' },
  {
    key: 'continent',
    label: 'Continent',
    type: 'choice',
    options: continents,
    help: 'A monitor can require that nodes on several continents agree before it marks a server down',
  },
  { key: 'azs', label: 'Availability zones', type: 'words', help: 'Separate with commas' },
  {
    key: 'downWhen/region',
    label: 'Region is down at',
    type: 'percent',
    hint: 'Off',
    help: 'The whole region counts as down once this percentage of its servers is down',
  },
  {
    key: 'downWhen/az',
    label: 'Availability zone is down at',
    type: 'percent',
    hint: 'Off',
    help: 'A whole availability zone counts as down once this percentage of its servers is down',
  },
  ...capacity,
]

export function RegionFields({ at }: { at: string }) {
  return (
    <>
      <Grid at={at} specs={[place]}>
        <Name at={at} list="regions" hint="eu-central" />
      </Grid>
      <More label="Region options" at={at} specs={options} />
    </>
  )
}
