import { useForm } from '../fields/context'
import { Errors, Section } from '../fields/layout'
import { nounOf, objectsIn } from '../model/objects'
import { MonitorFields } from './Monitor'
import { PoolFields } from './Pool'
import { RegionFields } from './Region'

const sections = [
  {
    list: 'pools',
    about: 'A pool is a group of servers or load balancers that serve the same content.',
    fields: (at: string) => <PoolFields at={at} />,
  },
  {
    list: 'monitors',
    about: 'Servers that fail this health check are removed from DNS answers.',
    fields: (at: string) => <MonitorFields at={at} compact />,
  },
  {
    list: 'regions',
    about: 'Meridian uses the location to find the region nearest to each client.',
    fields: (at: string) => <RegionFields at={at} />,
  },
]

/** The objects that are created along with the form's own, which is at `subject`. */
export function Related({ subject }: { subject: string }) {
  const objects = objectsIn(useForm().doc).filter((o) => o.at !== subject)
  const others = objects.filter((o) => !sections.some((s) => s.list === o.kind.list))
  return (
    <>
      {sections.map(({ list, about, fields }) => {
        const own = objects.filter((o) => o.kind.list === list)
        return (
          own.length > 0 && (
            <Section key={list} title={`New ${own.length > 1 ? list : own[0]!.kind.name}`} about={about}>
              {own.map(({ at, kind }, i) => (
                <div key={at} className="edit-card" role="group" aria-label={`New ${kind.name} ${i + 1}`}>
                  {fields(at)}
                  <Errors at={at} />
                </div>
              ))}
            </Section>
          )
        )
      })}
      {others.length > 0 && (
        <p className="edit-note">
          The YAML also creates {others.map((o) => `${nounOf(o.kind)} ${o.name}`).join(', ')}.
        </p>
      )}
    </>
  )
}
