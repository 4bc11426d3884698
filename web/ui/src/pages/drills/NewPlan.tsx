import { getRouteApi } from '@tanstack/react-router'
import { useMemo } from 'react'

import { Page } from '../../shared/Page'
import { Editor } from '../edit/Editor'
import { useForm } from '../edit/fields/context'
import { DrillForm } from '../edit/forms/Drill'
import { Related } from '../edit/forms/Related'
import { type Json, valueAt } from '../edit/model/json'
import { kindOfList } from '../edit/model/objects'
import { Preview } from './Preview'
import type { Scope } from './search'
import { type Plan, assumptions } from './words'

const route = getRouteApi('/app/drills/new')

/** The scenario that a link asks for. */
function scenario({ what, targets = [], node = '' }: Scope): Json {
  if (what === 'steps') return { steps: [] }
  if (what === 'down') return { simulate: { down: targets }, hold: '5m' }
  if (what === 'vantage' || what === 'nameserver') return { simulate: { [what]: node }, hold: '5m' }
  return { evacuate: targets, hold: '5m' }
}

export default function NewPlan() {
  const search = route.useSearch()
  const { from } = search
  return (
    <Page
      title={from ? `Edit ${from}` : 'New drill'}
      lead="Plan a failure to rehearse. No traffic moves until the drill starts."
    >
      <Editor
        id={`drillPlan/${from ?? JSON.stringify(scenario(search))}`}
        kind={kindOfList('drillPlans')}
        name={from}
        start={from ? undefined : () => ({ drillPlans: [{ name: '', ...scenario(search) }] })}
        next={(name = from) => (name ? `/drills/plans/${encodeURIComponent(name)}` : '/drills')}
        saveLabel="Save, then preflight"
        preview={<Moves />}
      >
        <DrillForm />
        <Related subject="/drillPlans/0" />
      </Editor>
    </Page>
  )
}

function Moves() {
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const plan = valueAt(useForm().doc, '/drillPlans/0')
  const assume = useMemo(() => {
    try {
      return assumptions(plan as Plan)
    } catch {
      return [] // half-typed YAML can have any shape
    }
  }, [plan])
  return (
    <Preview
      assume={assume}
      service={search.service}
      set={(service) => void navigate({ search: { ...search, service }, replace: true })}
    />
  )
}
