// Types for the parts of preact.js (Preact with htm) that the UI uses. For tsc only; this file is not embedded.
export interface VNode { readonly type: unknown; readonly props: unknown }
export type Child = VNode | string | number | boolean | null | undefined | Child[];
export interface Context<T> { Provider: (props: {value: T; children?: Child}) => VNode }

export function html(strings: TemplateStringsArray, ...values: unknown[]): VNode;
export function render(node: Child, parent: Element): void;
export function createContext<T>(initial: T): Context<T>;
export function useContext<T>(context: Context<T>): T;
export function useState<T>(initial: T | (() => T)): [T, (next: T | ((old: T) => T)) => void];
export function useRef<T>(initial: T): {current: T};
export function useMemo<T>(compute: () => T, inputs: readonly unknown[]): T;
export function useCallback<T>(callback: T, inputs: readonly unknown[]): T;
export function useEffect(effect: () => unknown, inputs?: readonly unknown[]): void;
export function useLayoutEffect(effect: () => unknown, inputs?: readonly unknown[]): void;
export function useErrorBoundary(report?: (error: Error) => void): [Error | undefined, () => void];
