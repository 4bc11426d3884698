import { Anchor, Group, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { Actor, actorText } from '../../shared/Actor'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { count } from '../../shared/number'
import { changeText } from '../../shared/kinds'
import { Loaded, Page } from '../../shared/Page'
import { Time } from '../../shared/Time'
import { Practice } from '../drills/Result'
import { Tabs } from './Tabs'

const route = getRouteApi('/app/changes/history')
type Revision = Schemas['Revision']

const columns: Column<Revision>[] = [
  { key: 'revision', title: 'Revision', width: '92px', sort: (r) => -r.revision, text: (r) => String(r.revision), cell: (r) => <Go to="/changes/history/$revision" params={{ revision: String(r.revision) }} fw={600} className="num">{r.revision}</Go> },
  { key: 'what', title: 'Change', wrap: true, width: 'minmax(180px, 2.4fr)', text: (r) => `${r.kind} ${changeText(r)} ${r.object ?? ''}`, cell: (r) => <span>{changeText(r)}{r.practice && <> <Practice /></>}{!r.object && !r.summary && r.objects ? <Text span size="xs" c="dimmed"> {count(r.objects)} object{r.objects === 1 ? '' : 's'}</Text> : null}</span> },
  { key: 'reason', title: 'Reason', long: true, width: 'minmax(160px, 1.4fr)', text: (r) => r.reason ?? '', cell: (r) => r.reason ? <span title={r.reason}>{r.reason}</span> : <Text span size="sm" c="dimmed">none given</Text> },
  { key: 'who', title: 'By', width: 'minmax(100px, .9fr)', sort: (r) => actorText(r.actor, r.actorName), text: (r) => `${r.actor} ${r.actorName ?? ''}`, cell: (r) => <Actor id={r.actor} name={r.actorName} /> },
  { key: 'back', title: '', width: '104px', cell: (r) => !r.rollback && <Text span size="xs" c="dimmed" title="This change was too large to store in the history, so you cannot roll back to any revision before it.">no rollback</Text> },
  { key: 'at', title: 'When', width: '124px', align: 'right', cell: (r) => <Time at={r.at} /> },
]

export default function History() {
  const { q, before } = route.useSearch()
  const navigate = route.useNavigate()
  const page = useQuery({ ...get('/revisions', { params: { query: { limit: 200, ...(before ? { before: Number(before) } : {}) } } }), placeholderData: (old) => old })
  const body = page.data?.body
  return (
    <Page title="Changes" lead="Every change creates a revision. Open a revision to see its diff. From there, you can undo that one change or roll back all later changes." actions={<CopyAs curl={{ path: '/revisions' }} cli="history" json={body} />}>
      <Tabs />
      <Loaded of={page}>
        {({ body: b }) => b.items.length === 0 && !before ? (
          <EmptyState title="No changes yet" command="meridian apply -f meridian.yaml">Every change to the configuration, a zone or a drain appears here with its author and reason.</EmptyState>
        ) : (
          <Stack gap="xs">
            <DataTable label="Revisions" rows={b.items} columns={columns} id={(r) => String(r.revision)} open={(r) => void navigate({ to: '/changes/history/$revision', params: { revision: String(r.revision) } })}
              filter={{ value: q ?? '', set: (v) => void navigate({ search: { q: v || undefined, before }, replace: true }), placeholder: 'Object, reason, author' }} tools={<Text size="xs" c="dimmed">current revision <b className="num">{b.current}</b> · oldest rollback point <b className="num">{b.oldest}</b></Text>} />
            <Group justify="space-between">
              {before ? <Anchor component="button" size="sm" onClick={() => void navigate({ search: { q } })}>Newest</Anchor> : <span />}
              {b.next && <Anchor component="button" size="sm" onClick={() => void navigate({ search: { q, before: String(b.next) } })}>Older than {b.next}</Anchor>}
              {b.beginsAt && <Text size="sm" c="dimmed">Revisions before <Time at={b.beginsAt} full /> have expired.</Text>}
            </Group>
          </Stack>
        )}
      </Loaded>
    </Page>
  )
}
