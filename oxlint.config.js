// @ts-check
import { defineConfig } from 'oxlint'

/** `#name` is private at run time, too. Only the parameters of a constructor cannot be written like this. */
const privateNames = {
  selector: ':matches(PropertyDefinition, MethodDefinition[kind!="constructor"])[accessibility="private"]',
  message: 'Write #name for a private member.'
}

/** Under Jest, and with `node:vm`, there are several classes of each of these names. */
const anyRealm = [
  {
    selector: 'BinaryExpression[operator="instanceof"][right.name=/^(Object|Function|Array|(Big)?(Ui|I)nt\\d+Array|Float\\d+Array|(Shared)?ArrayBuffer|DataView|' +
      '(Weak)?(Map|Set)|Date|RegExp|Promise|(Aggregate|Eval|Range|Reference|Syntax|Type|URI)?Error)$/]',
    message: 'This misses the values of another realm. Use base/realms.ts, or isError of errors.ts.'
  },
  {
    selector: 'BinaryExpression[operator=/^[!=]==$/] > MemberExpression[object.name=/^(Object|Array|Error)$/][property.name="prototype"]',
    message: 'Each realm has a prototype of its own.'
  },
  { selector: 'CallExpression[callee.name="structuredClone"]', message: 'Under Jest, its result is of another realm. Use copyData of base/realms.ts.' }
]

const timeoutSignal = {
  selector: 'MemberExpression[object.name="AbortSignal"][property.name="timeout"]',
  message: 'This ignores the Clock. base/async/signals.ts lists the ways to limit a wait.'
}

const impureGlobals = ['Date', 'performance', 'setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask', 'process', 'crypto', 'fetch']

/**
 * A module that has no clock, chance, timer or I/O of its own. It may await the functions that it is given.
 * @type {import('oxlint').OxlintOverride['rules']}
 */
const pureAsync = {
  'no-restricted-globals': ['error', ...impureGlobals],
  'no-restricted-properties': ['error', { object: 'Math', property: 'random', message: 'Randomness is handed in.' }]
}

/**
 * A pure module has no clock, chance, timer or promise: it must run the same, to the last byte, from the same inputs.
 * @type {import('oxlint').OxlintOverride['rules']}
 */
const pure = {
  ...pureAsync,
  'no-restricted-globals': ['error', ...impureGlobals, 'Promise'],
  'eslint-js/no-restricted-syntax': ['error', privateNames, ...anyRealm,
    { selector: 'AwaitExpression', message: 'The core is synchronous.' },
    { selector: ':function[async=true]', message: 'The core is synchronous.' },
    { selector: 'ForOfStatement[await=true]', message: 'The core is synchronous.' }
  ]
}

/**
 * Indentation, quotes and spacing. There is no formatter, because the mutants are patches of the text.
 * @type {import('oxlint').OxlintOverride['rules']}
 */
const layout = {
  'eslint-js/comma-spacing': 'error',
  'eslint-js/eol-last': 'error',
  // Chains of calls and of conditions are indented as they read best.
  'eslint-js/indent': ['error', 2, {
    SwitchCase: 1, MemberExpression: 'off', ignoredNodes: ['TemplateLiteral *', 'ConditionalExpression', 'ConditionalExpression *']
  }],
  'eslint-js/key-spacing': 'error',
  'eslint-js/keyword-spacing': 'error',
  'eslint-js/no-multi-spaces': ['error', { ignoreEOLComments: true }],
  'eslint-js/no-multiple-empty-lines': ['error', { max: 1, maxEOF: 0 }],
  'eslint-js/no-trailing-spaces': 'error',
  'eslint-js/object-curly-spacing': ['error', 'always'],
  // Vitest writes inline snapshots as template literals.
  'eslint-js/quotes': ['error', 'single', { avoidEscape: true, allowTemplateLiterals: true }],
  'eslint-js/semi': ['error', 'never'],
  'eslint-js/space-before-function-paren': 'error',
  'eslint-js/space-infix-ops': 'error'
}

export default defineConfig({
  ignorePatterns: ['api/**', 'dist/**', '**/pb/*.ts', 'coverage/**'],
  options: { typeAware: true, reportUnusedDisableDirectives: 'error' },
  plugins: ['typescript'],
  // ESLint's own code, for the rules that oxlint does not have itself, and our rule for imports.
  jsPlugins: [{ name: 'eslint-js', specifier: 'oxlint-plugin-eslint' }, './scripts/lint-imports.js'],
  categories: { correctness: 'off' },
  rules: {
    ...layout,
    'eqeqeq': 'error',
    'eslint-js/max-len': ['error', { code: 200 }],
    'no-array-constructor': 'error',
    'no-console': ['error', { allow: ['error', 'warn'] }],
    'no-unused-expressions': 'error',
    'no-unused-vars': ['error', { argsIgnorePattern: '^_' }],
    'no-var': 'error',
    'prefer-const': 'error',
    'prefer-rest-params': 'error',
    'prefer-spread': 'error',
    'typescript/ban-ts-comment': 'error',
    'typescript/consistent-type-imports': 'error',
    'typescript/no-duplicate-enum-values': 'error',
    'typescript/no-empty-object-type': 'error',
    'typescript/no-explicit-any': 'error',
    'typescript/no-extra-non-null-assertion': 'error',
    'typescript/no-floating-promises': 'error',
    'typescript/no-misused-new': 'error',
    'typescript/no-misused-promises': ['error', { checksVoidReturn: { arguments: false } }],
    'typescript/no-namespace': 'error',
    'typescript/no-non-null-asserted-optional-chain': 'error',
    'typescript/no-require-imports': 'error',
    'typescript/no-this-alias': 'error',
    'typescript/no-unnecessary-type-constraint': 'error',
    'typescript/no-unsafe-declaration-merging': 'error',
    'typescript/no-unsafe-function-type': 'error',
    'typescript/no-wrapper-object-types': 'error',
    'typescript/prefer-as-const': 'error',
    'typescript/prefer-namespace-keyword': 'error',
    'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
    'typescript/triple-slash-reference': 'error'
  },
  overrides: [
    { files: ['src/cli/**', 'bench/**', 'demo/**', 'examples/**'], rules: { 'no-console': 'off' } },
    // Nest injects by the classes of a constructor's parameters, so their imports must exist at run time.
    { files: ['integration/long/nestjs/app/**'], rules: { 'typescript/consistent-type-imports': 'off' } },
    {
      files: ['examples/**'],
      rules: {
        'no-restricted-imports': ['error', {
          patterns: [{ group: ['../**', '!../shared/*'], message: 'Users copy the examples: import only raftmesh, npm packages and examples/shared.' }]
        }]
      }
    },
    {
      files: ['src/**/*.ts'],
      rules: { 'eslint-js/max-len': ['error', { code: 140, ignoreUrls: true }], 'eslint-js/no-restricted-syntax': ['error', privateNames, timeoutSignal, ...anyRealm] }
    },
    {
      files: ['test/**', 'integration/*/*.test.ts'],
      rules: {
        'no-restricted-properties': ['error', ...['mock', 'doMock'].map(property => ({
          object: 'vi', property, message: 'These test files share their modules, so a mocked module would stay for other files. Use vi.spyOn.'
        }))]
      }
    },
    { files: ['src/**'], rules: { 'raftmesh/one-way-imports': 'error' } },
    { files: ['src/raft/**/*.ts', 'src/formation/pure/**/*.ts', 'src/addons/pool/planne*.ts', 'src/kv/{rules,commands,definitions}/*.ts'], rules: pure },
    { files: ['src/recovery/lineage/**/*.ts'], excludeFiles: ['src/recovery/lineage/claims.ts'], rules: pure },
    // These rules ask other members in the middle of a decision.
    { files: ['src/recovery/lineage/claims.ts'], rules: pureAsync }
  ]
})
