import { NumberInput } from '@mantine/core'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'

import { get } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { CopyAs } from '../../shared/CopyAs'
import { Go } from '../../shared/Go'
import { changeText } from '../../shared/kinds'
import { Loaded, Page } from '../../shared/Page'
import { count } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { Time } from '../../shared/Time'
import { Practice } from '../drills/Result'
import { Diff } from './Diff'
import { Rollback, Undo } from './Revert'

const route = getRouteApi('/app/changes/history/$revision')

export default function RevisionPage() {
  const { revision } = route.useParams()
  const { from } = route.useSearch()
  const navigate = route.useNavigate()
  const n = Number(revision)
  const q = useQuery({ ...get('/revisions/{revision}', { params: { path: { revision: n }, query: from ? { from: Number(from) } : {} } }), placeholderData: keepPreviousData })
  const page = useQuery(get('/revisions', { params: { query: { limit: 1 } } })).data?.body
  const r = q.data?.body.revision?.revision === n ? q.data.body.revision : undefined // not the previous page's, while this one loads
  const yaml = () => fetch(`/api/v1/revisions/${n}/config`, { headers: { Accept: 'application/yaml' }, credentials: 'same-origin' }).then((res) => res.text())
  return (
    <Page title={`Revision ${revision}`} status={r?.practice && <Practice />} lead={r ? <><span>{changeText(r)}</span>{r.reason && <> · {r.reason}</>}</> : undefined}
      actions={<>
        {r?.undo && <Undo key={`undo ${n}`} revision={r} current={page?.current} />}
        <Rollback key={`before ${n}`} to={n - 1} label="Roll back to before" current={page?.current} oldest={page?.oldest} />
        <Rollback key={`here ${n}`} to={n} label="Roll back to here" current={page?.current} oldest={page?.oldest} />
        <CopyAs curl={{ path: `/revisions/${revision}` }} cli={from ? `diff ${from} ${revision}` : `diff ${revision}`} yaml={yaml} json={q.data?.body} /></>}>
      <Loaded of={q} lines={8}>
        {({ body }) => (
          <>
            <dl className="facts">
              <div><dt>Author</dt><dd>{r && <Actor id={r.actor} name={r.actorName} />}</dd></div>
              <div><dt>Audit entry</dt><dd>{r && <Go to="/changes/audit" search={{ before: String(r.seq + 1) }} className="num">{r.seq}</Go>}</dd></div>
              <div data-long><dt>When</dt><dd>{r && <Time at={r.at} full />}</dd></div>
              <div data-long><dt>Reason</dt><dd>{r?.reason || 'none given'}</dd></div>
              <div><dt>Adjacent revisions</dt><dd>{n > 1 && <Go to="/changes/history/$revision" params={{ revision: String(n - 1) }} className="num">{n - 1}</Go>}{n > 1 && page && n < page.current && ' · '}{page && n < page.current && <Go to="/changes/history/$revision" params={{ revision: String(n + 1) }} className="num">{n + 1}</Go>}</dd></div>
            </dl>
            <Panel title={`Changes from revision ${body.from} to ${body.to}`} note={count(body.changes.length + (body.more ?? 0))}
              actions={<NumberInput size="xs" w={150} aria-label="Compare with revision" placeholder="Compare with" min={0} max={page?.current} allowDecimal={false} value={from ? Number(from) : ''} onChange={(v) => void navigate({ search: { from: v === '' ? undefined : String(v) }, replace: true })} />}>
              <Diff edits={body.changes} more={body.more} none="The configuration and zones did not change. If something else changed, such as a drain or a token, the audit log shows it. A rollback does not undo that." />
            </Panel>
          </>
        )}
      </Loaded>
    </Page>
  )
}
