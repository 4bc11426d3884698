import { Alert, Group } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import { safeDefaultsLevel } from '../../../api/defaults'
import { get } from '../../../api/queries'
import { NewKey } from '../../zones/KeyActions'
import { useForm } from '../fields/context'
import { Grid, More, Section } from '../fields/layout'
import { type FieldSpec, type Spec, has, lacks, secret, under } from '../fields/spec'
import { plain } from '../model/changes'
import { valueAt, withValue } from '../model/json'
import { nameOf } from '../model/objects'

/** Chooses the TSIG key of the object at a pointer, or creates one. */
function Key({ at, about }: { at: string; about: string }) {
  const { edit } = useForm()
  const options = useQuery(get('/tsig-keys')).data?.body.items.map((k) => k.name)
  return (
    <Section title="Authentication" about={about}>
      <Grid at={at} specs={[{ key: 'key', label: 'TSIG key', type: 'choice', hint: 'No key', options }]} />
      <Group>
        <NewKey done={(name) => edit((d) => withValue(d, `${at}/key`, name))} />
      </Group>
    </Section>
  )
}

const tls: FieldSpec[] = under('tls', [
  { key: 'serverName', label: 'Name in the certificate', hint: 'The primary’s address' },
  secret('ca', 'CA certificates'),
  secret('clientCertificate', 'Client certificate'),
]).map((spec) => ({ ...spec, keep: 'tls' }))

const secondaryOptions: Spec[] = [
  {
    key: 'allowNotify',
    label: 'Also accept NOTIFY from',
    type: 'words',
    hint: '192.0.2.0/24',
    help: 'A NOTIFY message tells Meridian that the zone has changed.',
    wide: true,
  },
  { key: 'maxRecords', label: 'Most records to accept', type: 'number', hint: '2000000' },
  {
    label: 'Connection',
    keys: ['tls'],
    variants: [
      { label: 'Plain TCP', is: lacks('tls'), start: () => ({}) },
      { label: 'TLS', is: has('tls'), start: () => ({ tls: {} }), fields: tls },
    ],
  },
  {
    key: 'serveExpired',
    label: 'Keep answering after the zone expires',
    type: 'flag',
    help: 'A zone expires when its primaries have been unreachable for too long. The SOA record of the zone sets this time limit.',
  },
  {
    key: 'catalog',
    label: 'This is a catalog zone',
    type: 'flag',
    help: 'A catalog zone is a list of other zones. Meridian copies every zone in the list, using the settings in this form.',
  },
]

export function SecondaryZoneForm() {
  const at = '/secondaryZones/0'
  const { doc, base, zones } = useForm()
  const name = plain(nameOf(valueAt(doc, at)))
  const main: Spec[] = [
    { key: 'name', label: 'Zone', hint: 'example.org', required: true, fixed: !!base },
    {
      key: 'primaries',
      label: 'Primaries',
      type: 'words',
      hint: '192.0.2.53',
      required: true,
      wide: true,
      help: 'Enter each as IP or IP:PORT, separated by commas. These servers must allow zone transfers to every Meridian node.',
    },
  ]
  return (
    <>
      <Section title="Secondary zone" at={at}>
        <Grid at={at} specs={main} />
        {!base && zones.some((z) => plain(z) === name) && (
          <Alert color="yellow" role="note" py="xs">
            Meridian already serves {name}. The first transfer replaces all of its records, and undo does not bring them
            back.
          </Alert>
        )}
        <More label="Transfer options" at={at} specs={secondaryOptions} />
      </Section>
      <Key
        at={at}
        about="A TSIG key is a secret that both sides share. If the primary asks for one, choose it here, or import it as a new key."
      />
    </>
  )
}

const transferOptions: Spec[] = [
  {
    key: 'allow',
    label: 'Also allow transfers to',
    type: 'words',
    hint: '198.51.100.0/24',
    help: 'These addresses or networks may copy the zones. Meridian does not notify these servers of changes, or check whether their copies are up to date.',
    wide: true,
  },
  {
    key: 'catalog',
    label: 'Catalog zone',
    hint: 'None',
    help: 'Enter a zone name that you do not use yet. Meridian publishes the list of your zones under that name, so that secondaries can add new zones automatically.',
  },
  {
    key: 'requireTLS',
    label: 'Accept transfers only over TLS',
    type: 'flag',
    help: 'First set dns.tls in the node.yaml of every node.',
  },
]

/** Has an effect only below safeDefaultsLevel. */
const followHealth: Spec = {
  key: 'followHealth',
  label: 'Pass automatic failovers and drains on to the secondaries',
  type: 'flag',
  help: 'If you leave this off, secondary nameservers keep sending clients to servers that are down or drained.',
}

export function ZoneTransferForm() {
  const at = '/zoneTransfers/0'
  const { base, zones, level } = useForm()
  const main: Spec[] = [
    { key: 'name', label: 'Name', hint: 'second-provider', required: true, fixed: !!base },
    {
      key: 'zones',
      label: 'Zones',
      type: 'choices',
      options: [...zones.map(plain), '*'],
      custom: /^(\*\.)?[\w-]+(\.[\w-]+)*$/,
      required: true,
      wide: true,
      help: 'Choose * for all zones, or type *.example.com for all zones below a name.',
    },
    {
      key: 'secondaries',
      label: 'Secondaries',
      type: 'words',
      hint: '192.0.2.53',
      wide: true,
      help: 'Enter each as IP or IP:PORT, separated by commas. Meridian notifies these servers whenever a zone changes.',
    },
    ...(level < safeDefaultsLevel ? [followHealth] : []),
  ]
  return (
    <>
      <Section title="Outgoing transfer" at={at}>
        <Grid at={at} specs={main} />
        <More label="Transfer options" at={at} specs={transferOptions} />
      </Section>
      <Key
        at={at}
        about="A TSIG key is a secret that both sides share. If you choose one, secondaries must sign their requests with it."
      />
    </>
  )
}
