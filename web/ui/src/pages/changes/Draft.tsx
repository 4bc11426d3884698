import { Alert, List, SegmentedControl, Stack, Text, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useRef, useState } from 'react'

import { type Got, type Schemas, read, write } from '../../api/client'
import { useSession } from '../../api/guard'
import { get, useWrite } from '../../api/queries'
import { costly } from '../../api/refresh'
import { Actor, actorText } from '../../shared/Actor'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, CopyAs, shell } from '../../shared/CopyAs'
import { Effects } from '../../shared/Effect'
import { Go } from '../../shared/Go'
import { Loaded, Page } from '../../shared/Page'
import { count } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { percent } from '../../shared/Share'
import { StateIcon, StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { useSeen } from '../../shared/useSeen'
import { CanaryNow, StartCanary } from './Canary'
import css from './Changes.module.css'
import { Diff } from './Diff'
import { draftHealth, standingOf, verdicts } from './words'

const route = getRouteApi('/app/changes/drafts/$id')

export default function DraftPage() {
  const { id } = route.useParams()
  const took = useRef(0)
  const init = { params: { path: { id } } }
  const q = useQuery({
    ...get('/drafts/{id}', init),
    queryFn: ({ signal }) => { const from = Date.now(); return read('/drafts/{id}', init, signal).finally(() => { took.current = Date.now() - from }) },
    meta: costly(8_000),
    // A canary's figures are not in the state. A draft of hundreds of services takes a node long to work out.
    refetchInterval: (s) => s.state.data?.body.draft.canary?.state === 'running' && Math.max(3000, 10 * took.current),
  })
  if (!q.data) return <Page title={`Draft ${id}`}><Loaded of={q} lines={8}>{() => null}</Loaded></Page>
  return <Shown got={q.data} at={q.dataUpdatedAt} />
}

function Shown({ got, at }: { got: Got<Schemas['DraftShown']>; at: number }) {
  const { draft, fits, problem, changes, more = 0, effects, records = 0, health, conditions, warnings } = got.body
  const open = draft.state === 'open'
  const previewed = fits || changes.length > 0 // a draft that only lacks approval does not "fit", but has a preview
  const moved = effects.reduce((m, e) => Math.max(m, e.moved, e.atFirst?.moved ?? 0), 0)
  const objects = new Set(changes.map((c) => c.object)).size
  const etag = `"${draft.version}"`
  return (
    <Page title={draft.title} status={<StatusBadge {...standingOf(draft)} size="md" />} lead={<><span className="mono">{draft.id}</span> by <Actor id={draft.author} name={draft.authorName} />, <Time at={draft.createdAt} /></>}
      actions={<>
        {open && <><Publish got={got} at={at} etag={etag} /><StartCanary draft={draft} etag={etag} fits={fits} problem={problem} effects={effects} at={at} /><Review got={got} etag={etag} />
          <Withdraw id={draft.id} title={draft.title} canary={draft.canary?.state === 'running'} /></>}
        <CopyAs curl={{ path: `/drafts/${draft.id}` }} cli={`draft show ${draft.id}`} json={got.body} />
      </>}>
      {open && !fits && <Blocked draft={draft} problem={problem} code={got.body.code} previewed={previewed} />}
      {draft.state === 'published' && <Alert color="green" variant="light"><Text size="sm">{draft.revision ? <>Published as revision <Go to="/changes/history/$revision" className="underlined" params={{ revision: String(draft.revision) }}>{draft.revision}</Go>, <Time at={draft.closedAt} />. You can undo it from the revision page.</> : <>Published <Time at={draft.closedAt} />. Nothing changed, so no revision was created.</>}</Text></Alert>}
      {draft.canary && <CanaryNow draft={draft} conditions={conditions ?? []} />}
      <dl className="facts">
        <div><dt>Based on revision</dt><dd className="num"><Go to="/changes/history/$revision" params={{ revision: String(draft.base) }}>{draft.base}</Go></dd></div>
        {open && previewed && <div><dt>Changes</dt><dd className="num">{count(changes.length + more)} in {more > 0 && 'at least '}{count(objects)} object{objects === 1 ? '' : 's'}</dd></div>}
        {open && previewed && <div><dt>Clients affected</dt><dd className="num">{moved === 0 ? (records > 0 ? 'all clients that look up a changed record' : got.body.rechecked || got.body.ttls || got.body.others?.length ? 'none move at once; see the effect below' : 'none') : `up to ${percent(moved)} of a service’s clients`}</dd></div>}
        <div><dt>Approvals</dt><dd className="num">{verdicts(draft).filter((r) => r.approve).length}</dd></div>
      </dl>
      <div className={css.two}>
        <div>
          {warnings.length > 0 && <Alert color="yellow" variant="light" title="Warnings"><List size="sm">{warnings.map((w) => <List.Item key={w}>{w}</List.Item>)}</List></Alert>}
          {open && <Panel title="Changes"><Diff edits={changes} more={more} none={fits ? 'This draft matches the current configuration.' : 'No preview is available for an out-of-date draft.'} /></Panel>}
          {!open && draft.state === 'published' && draft.revision ? <Published revision={draft.revision} /> : null}
          {!open && draft.state === 'withdrawn' && <Text size="sm" c="dimmed">This draft was withdrawn <Time at={draft.closedAt} />. Nothing changed.</Text>}
        </div>
        <div>
          {open && previewed && <Panel title="Who moves">
            <Stack gap="md">
              <Effects of={got.body} at={at} edits={changes} most={8} rows={5} />
            </Stack>
          </Panel>}
          {open && health && health.length > 0 && <Panel title="Servers that are up" note="now → with this draft"><HealthOf list={health} /></Panel>}
          <Panel title="Reviews" note={draft.reviews.length ? String(draft.reviews.length) : undefined}>
            {draft.reviews.length === 0 ? <Text size="sm" c="dimmed">No reviews yet. Authors cannot approve their own drafts.</Text> : (
              <ul className="plainlist">{draft.reviews.map((r, i) => (
                <li key={i} className={css.review}><StateIcon state={r.approve ? 'up' : 'down'} size={11} /><span><b><Actor id={r.actor} name={r.actorName} /></b> {r.approve ? 'approved' : 'rejected'}{r.comment && <Text size="sm" c="dimmed">{r.comment}</Text>}</span><Text size="xs" c="dimmed"><Time at={r.at} /></Text></li>
              ))}</ul>
            )}
          </Panel>
        </div>
      </div>
    </Page>
  )
}

/** Why a draft cannot be published now. Waiting for approval is normal, so it is not red. */
function Blocked({ draft, problem = '', code, previewed }: { draft: Schemas['Draft']; problem?: string; code?: string; previewed: boolean }) {
  const why = <Text size="sm">{problem}</Text>
  if (!previewed) {
    return <Alert color="red" variant="light" title="This draft is out of date">{why}<Text size="sm">Propose the change again, starting from the current configuration.</Text></Alert>
  }
  if (verdicts(draft).some((r) => !r.approve)) return <Alert color="red" variant="light" title="A reviewer rejected this draft">{why}</Alert>
  return <Alert color="yellow" variant="light" title={code === 'needs-review' ? 'Waiting for approval' : 'This draft cannot be published yet'}>{why}</Alert>
}

function Published({ revision }: { revision: number }) {
  const q = useQuery(get('/revisions/{revision}', { params: { path: { revision } } }))
  return <Panel title="Changes"><Loaded of={q}>{({ body }) => <Diff edits={body.changes} more={body.more} />}</Loaded></Panel>
}

const fewest = 8 // services, of a draft of many: those of which the draft changes something first

function HealthOf({ list }: { list: Schemas['DraftHealth'][] }) {
  const same = (h: Schemas['DraftHealth']) => h.up === h.draftUp && h.endpoints === h.draftEndpoints
  const sorted = list.toSorted((a, b) => Number(same(a)) - Number(same(b)))
  if (list.length <= fewest + 2) return <Behind list={list} />
  return (
    <>
      <Behind list={sorted.slice(0, fewest)} />
      <details className="reasons"><summary>{list.length >= 100 && 'At least '}{count(list.length - fewest)} more services</summary><Behind list={sorted.slice(fewest)} /></details>
    </>
  )
}

function Behind({ list }: { list: Schemas['DraftHealth'][] }) {
  return (
    <ul className="plainlist">{list.map((h) => (
      <li key={h.service} className={css.review} data-behind>
        <StateIcon state={draftHealth(h)} size={11} />
        <b className="mono">{h.service}</b>
        <span className="num">{h.endpoints ? `${h.up}/${h.endpoints}` : 'new'} → {h.draftEndpoints ? `${h.draftUp}/${h.draftEndpoints}` : 'deleted'}{h.draftUnknown ? `, ${h.draftUnknown} not probed yet` : ''}</span>
      </li>
    ))}</ul>
  )
}

function Review({ got, etag }: { got: Got<Schemas['DraftShown']>; etag: string }) {
  const { draft } = got.body
  const me = useSession().data?.body.actor
  const [verdict, setVerdict] = useState<'approve' | 'reject'>('approve')
  const [comment, setComment] = useState('')
  const [seen, remember] = useSeen(etag)
  const review = useWrite(async () => {
    if (verdict === 'reject' && !comment.trim()) throw new Error('Add a comment so the author knows what to fix.')
    return write('post', '/drafts/{id}/reviews', { params: { path: { id: draft.id } }, body: { verdict, comment: comment.trim() || undefined } }, { etag: seen })
  })
  const own = me !== undefined && me === draft.author
  return (
    <ConfirmAction label="Review" title={`Review ${draft.id}, ${draft.title}`} does={() => ({ curl: { method: 'POST', path: `/drafts/${draft.id}/reviews`, body: { verdict, comment: comment.trim() || undefined } }, cli: `draft ${verdict} ${draft.id}${comment.trim() ? ` --comment ${shell(comment.trim())}` : ''}` })} needs="editor" reason="none" danger={false} button={{ variant: 'default' }}
      refused={own ? 'You cannot review your own draft.' : undefined} onOpen={remember} run={() => review.mutateAsync(undefined)}>
      <SegmentedControl aria-label="Decision" value={verdict} onChange={(v) => setVerdict(v as 'approve' | 'reject')} data={[{ value: 'approve', label: 'Approve' }, { value: 'reject', label: 'Reject' }]} />
      <Text size="sm">{verdict === 'approve' ? 'The draft can be published once it has enough approvals. If the draft is edited later, your approval no longer counts.' : 'Rejecting the draft blocks publishing. The block ends when you approve the draft, or when someone edits its content.'}</Text>
      <TextInput label="Comment" required={verdict === 'reject'} value={comment} onChange={(e) => setComment(e.currentTarget.value)} maxLength={1000} />
    </ConfirmAction>
  )
}

function Publish({ got, at, etag }: { got: Got<Schemas['DraftShown']>; at: number; etag: string }) {
  const { draft, fits, problem, changes } = got.body
  const [seen, remember] = useSeen(etag)
  const publish = useWrite((reason: string) => write('post', '/drafts/{id}/publish', { params: { path: { id: draft.id } } }, { etag: seen, reason }))
  const rejected = verdicts(draft).find((r) => !r.approve)
  return (
    <ConfirmAction label="Publish" title={`Publish ${draft.id}, ${draft.title}?`} does={(why) => ({ curl: { method: 'POST', path: `/drafts/${draft.id}/publish`, reason: why }, cli: `draft publish ${draft.id}${because(why)}` })} needs="editor" reason="optional" danger={false} button={{ variant: 'filled' }}
      refused={!fits ? problem ?? 'This draft conflicts with the current configuration.' : rejected ? `${actorText(rejected.actor, rejected.actorName)} rejected the draft.` : undefined} onOpen={remember} run={(r) => publish.mutateAsync(r)}>
      <Text size="sm">This atomically applies <b>{count(changes.length)}</b> change{changes.length === 1 ? '' : 's'} to <b className="mono">{[...new Set(changes.map((c) => c.object))].slice(0, 6).join(', ')}</b>.</Text>
      <Effects of={got.body} at={at} edits={changes} />
    </ConfirmAction>
  )
}

function Withdraw({ id, title, canary }: { id: string; title: string; canary?: boolean }) {
  const withdraw = useWrite((reason: string) => write('delete', '/drafts/{id}', { params: { path: { id } } }, { reason }))
  return (
    <ConfirmAction label="Withdraw" title={`Withdraw ${id}, ${title}?`} does={(why) => ({ curl: { method: 'DELETE', path: `/drafts/${id}`, reason: why }, cli: `draft withdraw ${id}` })} needs="editor" reason="optional" run={(r) => withdraw.mutateAsync(r)}>
      <Text size="sm">The draft stays in the list but can no longer be published.{canary ? ' The nodes that are trying it as a canary return to the published configuration.' : ' No clients move.'}</Text>
    </ConfirmAction>
  )
}

