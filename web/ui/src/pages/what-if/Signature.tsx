import { List, Stack, Text } from '@mantine/core'

import type { Explained } from '../../api/explain'
import { Go } from '../../shared/Go'
import { Panel } from '../../shared/Panel'
import { Time } from '../../shared/Time'
import { algorithms, denials } from '../zones/signing'

const dsText = (ds: string[]) => ds.map((record) => `DS ${record.split(' ')[0]}`).join(', ') || 'no DS record'

/** How an answer is signed. Unsigned zones show nothing. */
export function Signature({ x: { dnssec, zone } }: { x: Explained }) {
  if (!dnssec) return null
  const { state, chain, keys, denial, waiting, parent, validFrom, validUntil, renewsAt } = dnssec
  return (
    <Panel
      title="DNSSEC"
      note={
        zone && (
          <Go to="/zones/$zone/dnssec" params={{ zone }}>
            {zone} is {state.replace('-for-ds', ' for DS')}
          </Go>
        )
      }
    >
      <Stack gap={6}>
        <List type="ordered" size="sm">
          {chain.map((link) => (
            <List.Item key={link}>{link}</List.Item>
          ))}
        </List>
        {waiting && <Text size="sm">Waiting for {waiting}.</Text>}
        {validFrom && validUntil && renewsAt && (
          <Text size="sm">
            The signature is valid from <Time at={validFrom} full /> to <Time at={validUntil} full />, and renews{' '}
            <Time at={renewsAt} />.
          </Text>
        )}
        {keys && (
          <Text size="sm" c="dimmed">
            Keys: {keys.map((k) => `${k.tag}, ${k.role}, ${algorithms[k.algorithm]}`).join('; ')}. Denial:{' '}
            {denials[denial ?? 'nsec']}.
          </Text>
        )}
        {parent?.problem && (
          <Text size="sm" c="dimmed">
            Parent: {parent.problem}
          </Text>
        )}
        {parent?.servers.map((p) => (
          <Text key={p.server} size="sm" c="dimmed">
            Parent ({p.server}): {p.error ?? dsText(p.ds)}
          </Text>
        ))}
      </Stack>
    </Panel>
  )
}
