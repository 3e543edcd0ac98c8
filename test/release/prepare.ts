/** Makes what several jobs of a release's proof need, so that none of them does it beside the others. */
import { setup as bundlePrograms } from '../../integration/support/bundle.js'

await bundlePrograms()
await import('../compatibility/prepare.js')
