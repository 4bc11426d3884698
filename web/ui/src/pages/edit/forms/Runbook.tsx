import { Menu } from '@mantine/core'

import { useForm } from '../fields/context'
import { Add, Errors, Grid, MoveButtons, OptionsButton, RemoveButton, useDisclosure } from '../fields/layout'
import { type Spec, has, lacks } from '../fields/spec'
import { type Json, listOf, objectOf, valueAt, withItem } from '../model/json'
import { freeName, nameOf } from '../model/objects'
import { type Choices, type StepKind, stepKinds } from './steps'

const root = '/drillPlans/0/steps'
const flat = (steps: unknown[]): Json[] => steps.map(objectOf).flatMap((s) => [s, ...listOf(s.parallel).map(objectOf)])
const undoable = (s: Json) => s.lowerTTL || s.drain || s.outage || s.forceDown || s.ignoreVantage || s.silenceNode

const options: Spec[] = [
  { key: 'name', label: 'Step name', required: true },
  {
    key: 'timeout',
    label: 'Timeout',
    type: 'duration',
    help: 'Default: 15m for webhooks and conditions, otherwise none',
    when: lacks('wait'),
  },
  {
    key: 'onFailure',
    label: 'If the step fails',
    type: 'choice',
    hint: 'Abort and restore',
    options: { continue: 'Continue' },
  },
]

interface Props {
  choices: Choices
  parent?: number
} // parent: the parallel step that holds this list

function Step({ list, index, choices, parent }: Props & { list: string; index: number }) {
  const { doc } = useForm()
  const at = `${list}/${index}`
  const step = objectOf(valueAt(doc, at))
  const more = useDisclosure(at, options)
  const number = parent === undefined ? `${index + 1}` : `${parent + 1}.${index + 1}`
  const name = `step ${number}`
  const earlier = flat(listOf(valueAt(doc, root)).slice(0, parent ?? index))
    .filter(undoable)
    .map(nameOf)
    .filter(Boolean)
  const kinds = stepKinds(choices, earlier).filter((k) => parent === undefined || k.key !== 'parallel')
  const action: Spec = {
    label: 'Action',
    keys: [],
    clears: [...kinds.map((k) => k.key), 'ramp', 'over'],
    variants: kinds.map((k) => ({ ...k, is: has(k.key), start: () => ({ [k.key]: k.start }) })),
  }
  return (
    <li className="edit-card" aria-label={`Step ${number}, ${nameOf(step)}`}>
      <div className="edit-row">
        <p className="edit-grow edit-caption">
          Step {number}: <span className="mono">{nameOf(step)}</span>
        </p>
        <div className="edit-tools">
          <OptionsButton name={name} of={{ ...more, inUse: more.inUse.slice(1) }} />
          <MoveButtons name={name} list={list} index={index} />
          <RemoveButton name={name} at={at} />
        </div>
      </div>
      <Grid at={at} specs={[action]} />
      {more.open && (
        <div className="edit-inset">
          <Grid at={at} specs={options} />
        </div>
      )}
      {'parallel' in step && parent === undefined && <Runbook choices={choices} parent={index} />}
      <Errors at={at} />
    </li>
  )
}

/** The steps of a drill plan, or of one parallel step. */
export function Runbook({ choices, parent }: Props) {
  const { doc, edit } = useForm()
  const list = parent === undefined ? root : `${root}/${parent}/parallel`
  const steps = listOf(valueAt(doc, list))
  const kinds = stepKinds(choices).filter((k) => parent === undefined || k.key !== 'parallel')
  const add = (kind: StepKind) => {
    const name = freeName(kind.label.toLowerCase().replaceAll(' ', '-'), flat(listOf(valueAt(doc, root))).map(nameOf))
    edit((d) => withItem(d, list, { name, [kind.key]: kind.start }))
  }
  return (
    <>
      <ol className="edit-list">
        {steps.map((_, i) => (
          <Step key={i} list={list} index={i} choices={choices} parent={parent} />
        ))}
      </ol>
      <Errors at={list} missing={steps.length ? undefined : 'A step'} />
      <Menu position="bottom-start" shadow="md" transitionProps={{ duration: 0 }}>
        <Menu.Target>
          <Add>{parent === undefined ? 'Add step' : 'Add parallel step'}</Add>
        </Menu.Target>
        <Menu.Dropdown>
          {kinds.map((k) => (
            <Menu.Item key={k.key} onClick={() => add(k)}>
              {k.label}
            </Menu.Item>
          ))}
        </Menu.Dropdown>
      </Menu>
    </>
  )
}
