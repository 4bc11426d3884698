import { Alert, Stack, Table, Text } from '@mantine/core'

import type { Schemas } from '../../api/client'
import { bare } from '../../api/names'
import { Advice } from '../../shared/Advice'
import { Effects, countryName } from '../../shared/Effect'
import { protectionCodes } from '../../shared/LostProtection'
import { percent } from '../../shared/Share'
import { Diff } from '../changes/Diff'
import { readdresses } from './trial'
import './edit.css'

/** A new service has no clients to move, so this shows where the largest groups will go. */
function FirstAnswers({ effect, byPlace }: { effect: Schemas['Effect']; byPlace: boolean }) {
  const destinations = [...new Set(effect.moves.map((m) => m.to))]
  if (destinations.length === 1)
    return (
      <Text size="sm">
        <b className="mono">{effect.service}</b> will send {byPlace ? 'the largest groups of' : 'its'}{' '}
        {effect.inside && 'inside '}
        clients to <b className="mono">{destinations[0]}</b>.
      </Text>
    )
  return (
    <div>
      <Text size="sm">
        Where <b className="mono">{effect.service}</b> will send the largest groups of {effect.inside && 'inside '}
        clients:
      </Text>
      <Table verticalSpacing={3} fz="sm" className="num moves">
        <Table.Thead>
          <Table.Tr>
            <Table.Th>Clients in</Table.Th>
            <Table.Th>Go to</Table.Th>
            <Table.Th ta="right">Of all clients</Table.Th>
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {effect.moves.slice(0, 6).map((m) => (
            <Table.Tr key={m.country + m.to}>
              <Table.Td>{countryName(m.country)}</Table.Td>
              <Table.Td className="mono">{m.to}</Table.Td>
              <Table.Td ta="right">{percent(m.share)}</Table.Td>
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
    </div>
  )
}

interface Props {
  result: Schemas['ConfigResult']
  readAt: number
  effects: boolean
  folded?: boolean // the tables of moves and the changed fields are behind a click
  advice?: { notes?: string[]; warnings: string[] } // about the objects that the node has suggested
}

/** The codes of the warnings that are about the change, even if they do not name its objects. */
const alwaysRelevant = [
  ...protectionCodes,
  'names-lost',
  'names-reduced',
  'dangling-records',
  'control-escaped',
  'control-follows',
  'control-back',
]

/** What saving would do: who moves, what is created, and what changes. */
export function PlanPreview({ result, readAt, effects: showEffects, advice, folded }: Props) {
  const { changes = [], effects = [] } = result
  const created = changes.filter((e) => e.op === 'add' && !e.field)
  const edits = changes.filter((e) => !created.some((c) => c.object === e.object))
  const first = effects.filter(
    (effect) =>
      effect.moves.every((m) => m.from === 'nothing') && created.some((e) => e.object === `service/${effect.service}`),
  )
  const moving = effects.filter((e) => !first.includes(e))
  // The API also returns warnings about the rest of the configuration. The save panel explains review rules.
  const names = new Set([...changes.map((e) => bare(e.object)), ...effects.map((e) => e.service)])
  const relevant = result.warnings.filter(
    (w) =>
      !result.warningCodes?.some((c) => c.code === 'needs-review' && c.message === w) &&
      (result.warningCodes?.some((c) => alwaysRelevant.includes(c.code) && c.message === w) ||
        w.split(/[\s:,;"/]+/).some((word) => names.has(word))),
  )
  const warnings = [...new Set([...(advice?.warnings ?? []), ...relevant])]
  const notes = advice?.notes ?? result.notes ?? []
  const byPlace = created.some((e) => /"(nearest|latency|geo|template)":/.test(e.new ?? ''))
  const changesAnswers = moving.length > 0 || !!result.rechecked || !!result.others?.length
  const diff = <Diff edits={edits} more={result.more} />
  if (changes.length === 0) return <Text size="sm">This matches the current configuration.</Text>
  return (
    <Stack gap="sm">
      {warnings.length > 0 && (
        <Alert color="yellow" p="xs" role="note">
          <ul className="edit-list">
            {warnings.map((w) => (
              <li key={w}>{w}</li>
            ))}
          </ul>
        </Alert>
      )}
      {notes.length > 0 && (
        <Stack gap={4}>
          {notes.map((note) => (
            <Advice key={note} text={note} />
          ))}
        </Stack>
      )}
      {first.slice(0, 3).map((e) => (
        <FirstAnswers key={e.service + e.type + e.inside} effect={e} byPlace={byPlace} />
      ))}
      {readdresses(edits) && moving.length > 0 && (
        <Text size="sm">
          Clients of the changed servers get the new address or records as their cached answers expire.
        </Text>
      )}
      {(changesAnswers || (showEffects && first.length === 0)) && (
        <Effects
          of={{ ...result, effects: moving, warnings }}
          at={readAt}
          edits={edits.length ? [] : changes}
          rows={6}
          folded={folded}
        />
      )}
      {created.length > 0 && (
        <div>
          <p className="edit-caption">Creates</p>
          <ul className="edit-created" aria-label="Creates">
            {created.map((e) => (
              <li key={e.object} className="mono">
                {e.object}
              </li>
            ))}
          </ul>
        </div>
      )}
      {edits.length > 0 &&
        (folded ? (
          <details className="reasons">
            <summary>Changes to the configuration</summary>
            {diff}
          </details>
        ) : (
          diff
        ))}
    </Stack>
  )
}
