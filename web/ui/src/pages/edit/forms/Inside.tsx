import { Checkbox } from '@mantine/core'

import { useForm } from '../fields/context'
import { Grid, Section } from '../fields/layout'
import type { Spec } from '../fields/spec'
import { type Json, isObject, same, valueAt, withValue } from '../model/json'
import { Branch, LastResort, lastResort } from './Steering'

const sources: Spec = {
  key: 'sources',
  label: 'Inside networks',
  type: 'words',
  hint: '10.0.0.0/8',
  required: true,
  wide: true,
  help: 'Enter your networks, separated by commas. Include the addresses of your DNS resolvers, because queries usually reach Meridian from a resolver and not from the client itself.',
}

/** Whether the service at a pointer gives no records to sources outside. */
export const isInsideOnly = (doc: Json, at: string): boolean =>
  isObject(valueAt(doc, `${at}/inside`)) && same(valueAt(doc, `${at}/steer`) ?? {}, {})

/** A second steering tree, for the queries that come from the user's own networks. */
export function InsideSection({ at }: { at: string }) {
  const { doc, edit } = useForm()
  const inside = `${at}/inside`
  const on = isObject(valueAt(doc, inside))
  const answerOutside = (d: Json, yes: boolean) => withValue(d, `${at}/steer`, yes ? { pool: '' } : {})
  const turn = (to: boolean) =>
    edit((d) =>
      withValue(
        isInsideOnly(d, at) ? answerOutside(d, true) : d,
        inside,
        to ? { sources: [], steer: { pool: '' } } : undefined,
      ),
    )
  return (
    <Section title="Inside answers" at={inside}>
      <Checkbox
        label="Give my own networks different answers"
        description="Use this for private addresses (split-horizon DNS). Other networks never get these addresses, even if every public server is down. Zone transfers leave them out too."
        checked={on}
        onChange={(e) => turn(e.currentTarget.checked)}
      />
      {on && (
        <>
          <Grid at={inside} specs={[sources, lastResort]} />
          <Branch at={`${inside}/steer`} name="inside steering" />
          <LastResort at={inside} name="the inside" />
          <Checkbox
            label="Give no addresses to other networks"
            description="If you select this, only clients in your own networks get addresses. This service’s steering for other clients is removed. Other clients get an empty answer (NODATA), which still reveals that the hostname exists."
            checked={isInsideOnly(doc, at)}
            onChange={({ currentTarget: { checked } }) => edit((d) => answerOutside(d, !checked))}
          />
        </>
      )}
    </Section>
  )
}
