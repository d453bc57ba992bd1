// Loads the editor and the forms that change the configuration on demand, because they are larger than the rest of the page.
import type { ComponentChildren } from "preact";
import { useLoaded } from "../state/loading";
import { WhenLoaded } from "./parts";

interface Props<Module> {
  name: string;
  load: () => Promise<Module>;
  children: (module: Module) => ComponentChildren;
}

export function Lazy<Module>({ name, load, children }: Props<Module>) {
  const module = useLoaded(name, () =>
    load().catch(() => {
      throw new Error(`The ${name} could not be loaded. Reload the page.`);
    }),
  );
  return <WhenLoaded loaded={module}>{children}</WhenLoaded>;
}
