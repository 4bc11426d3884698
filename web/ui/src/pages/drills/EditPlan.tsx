import { useQuery } from '@tanstack/react-query'

import { get } from '../../api/queries'
import { EditLink } from '../edit/EditLink'

/** Opens the form of a run's plan. Runs outlive their plans, so a deleted plan gets no button. */
export function EditPlan({ name }: { name: string }) {
  const plans = useQuery(get('/drill-plans')).data?.body.items
  if (!plans?.some((p) => p.name === name)) return null
  return (
    <EditLink variant="default" to={`/edit/drill-plan/${name}`}>
      Edit plan
    </EditLink>
  )
}
