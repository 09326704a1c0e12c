/** The texts about sign-in by a mailed code. */
export const mailSignIn = {
  address: "Your e-mail address in the app",
  request: "Send me a code",
  sent: (address: string) => `If ${address} is your verified address in the app, a code is on its way. Enter it here within 15 minutes.`,
  resent: (address: string) => `If ${address} is your verified address in the app, another code is on its way.`,
  code: "Code from the e-mail",
  enter: "Open My data",
  resend: "Send again",
  change: "Use another address",
  help: "No e-mail? Look in your spam folder, and check the address in the app.",
  faults: {
    "sign-in.address": "Enter one e-mail address, such as ada@example.org.",
    "sign-in.code": "This code is wrong. Check it, or request a new one.",
    "sign-in.expired": "This code is no longer valid, or this browser blocks cookies. Request a new code.",
    "sign-in.attempts": "Too many wrong codes were entered for this address.",
    "sign-in.requests": "Too many codes were requested for this address.",
    "sign-in.busy": "Too many people have requested codes.",
    "sign-in.undeclared": "Sign-in by e-mail is no longer offered. Ask the app or the trustee for a link.",
    "party.suspended": "Sign-in by e-mail is suspended. Ask the trustee for a link.",
  } as Record<string, string>,

  mine: {
    title: "Who could get your sign-in code",
    text: (parties: string) => `Anybody who sets your address or carries your e-mail could sign in as you: your mail provider, and ${parties}.`,
  },
  ways: { mail: "sign-in mail", code: "sign-in code" },
  because: {
    mail: "This party runs the mail relay. It receives a person’s address with each sign-in code, and could use the code itself.",
    code: "This party sets people’s addresses or carries their sign-in codes, so it could sign in as a person and fetch all their data. The evidence cannot distinguish that from the person’s own sign-in.",
  },
  says: {
    mailed: (relay: string) => `A person’s address was released to ${relay}, to deliver a sign-in code`,
    requested: (relay: string) => `A sign-in code was requested. If the address was known, it went to ${relay}`,
    nobody: "A sign-in code was requested for an unknown or unverified address, so no mail was sent",
  },
};
