import { useQuery } from '@tanstack/react-query'

import { get } from '../../api/queries'
import { Go } from '../../shared/Go'
import { EditLink } from '../edit/EditLink'

function useIsStored(name: string): boolean {
  return useQuery(get('/drill-plans')).data?.body.items.some((p) => p.name === name) ?? false
}

/** The name of a run's plan, as a link if that plan is stored. */
export function PlanName({ name }: { name: string }) {
  if (!useIsStored(name)) return name
  return (
    <Go to="/drills/plans/$name" params={{ name }} className="mono">
      {name}
    </Go>
  )
}

/** Opens the form of a run's plan. Runs outlive their plans, so a deleted plan gets no button. */
export function EditPlan({ name }: { name: string }) {
  if (!useIsStored(name)) return null
  return (
    <EditLink variant="default" to={`/edit/drill-plan/${name}`}>
      Edit plan
    </EditLink>
  )
}
