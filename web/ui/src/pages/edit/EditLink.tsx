import { Button, type ButtonProps } from '@mantine/core'
import { Link } from '@tanstack/react-router'

import { useWhyNot } from '../../api/guard'
import { Guarded } from '../../shared/Guarded'
import { useRowLabel } from '../../shared/rowName'

/** A button that opens a form. If the user cannot edit, it is disabled and says why. */
export function EditLink({ to, ...props }: { to: string } & ButtonProps) {
  const why = useWhyNot('editor')
  const name = useRowLabel(props.children)
  if (why)
    return (
      <Guarded why={why}>
        <Button size="compact-sm" aria-label={name} {...props} data-disabled aria-disabled />
      </Guarded>
    )
  return <Button size="compact-sm" aria-label={name} {...props} component={Link} to={to} />
}
