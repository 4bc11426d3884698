import { useForm } from '../fields/context'
import { Grid, Section } from '../fields/layout'
import { Branch } from './Steering'

const at = '/templates/0'

export function TemplateForm() {
  const { base } = useForm()
  return (
    <>
      <Section title="Template" at={at}>
        <Grid at={at} specs={[{ key: 'name', label: 'Name', hint: 'worldwide', required: true, fixed: !!base }]} />
      </Section>
      <Section
        title="Steering"
        about="To use this steering in a service, edit that service. Under Steering, choose Template as the type, and then choose this template."
      >
        <Branch at={`${at}/steer`} name="steering" />
      </Section>
    </>
  )
}
