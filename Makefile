SHELL := /usr/bin/env bash -euo pipefail
.DEFAULT_GOAL := help
# Two builds at once would only take each other's cores.
.NOTPARALLEL:

step := test/cluster/step.sh
bin := $(CURDIR)/bin

# Nothing here loads a plugin of kustomize. A program that could is linked by the C linker, with
# every function of every library: affinityctl is then larger by more than a quarter.
no_plugins := kustomize_disable_go_plugin_support
# make verify vets; go test need not do it again.
export GOFLAGS := $(shell go env GOFLAGS) -tags=$(no_plugins) -vet=off

# go.mod says which Kubernetes is meant; its binaries must say so too, or what
# compares versions (kubectl, envtest, feature gates) goes astray.
kube_version = $(shell sed -n 's|^[[:space:]]*k8s.io/kubernetes \(v[0-9.]*\)$$|\1|p' test/cluster/go.mod)
kube_major = $(patsubst v%,%,$(word 1,$(subst ., ,$(kube_version))))
kube_minor = $(word 2,$(subst ., ,$(kube_version)))
kwok_version = $(shell sed -n 's|^.*sigs.k8s.io/kwok \(v[0-9.]*\).*$$|\1|p' test/cluster/kwok/go.mod)

# Fixed values where a release has a commit and a date of its own: the same
# sources give the same binary.
kube_stamps = gitVersion=$(kube_version) gitMajor=$(kube_major) gitMinor=$(kube_minor) \
	gitCommit=0000000000000000000000000000000000000000 gitTreeState=clean buildDate=1970-01-01T00:00:00Z
kube_ldflags = -s -w $(foreach stamp,$(kube_stamps),\
	-X k8s.io/component-base/version.$(stamp) -X k8s.io/client-go/pkg/version.$(stamp))

components := etcd kube-apiserver kube-controller-manager kube-scheduler kubectl
modules_tested := test/conformance test/cluster/pgop test/cluster/fluxlike
unit_packages = $$(go list ./... | grep -v '/affinityclass/test/')

# Tests that go through many cases, or count bytes: the race detector would find nothing in
# them that it does not in others, in six times as long.
counting := $(subst $() ,|,TestSubsetAgreesWithTheSchedulersMatcher TestHostileFormulasCostNoMoreThanTheBudget \
	TestDeliveryIsDerivedReplacedAndRemoved TestADrainedSnapshotAnswersAsAfterTheDrain TestTogetherIsRankOnEachNode \
	TestALimitBoundsWhateverAPodAsksMuchOf TestAnOverlayWithNodesSetOrGoneAnswersAsASnapshot TestEventsLeaveNoTrace \
	TestAPageIsNotTakenForTheList TestWhatOneRequestMayCost TestNoFieldTakesMuchMoreMemoryThanItsText \
	TestConvertAnswersTheCorpus TestCommandsOfTheDocumentsRun TestExamplesRun \
	TestManyReleasesToBeTriedLeaveOtherTenantsTheirTurns TestAnUpdateCostsTheSameAtAHundredThousandPods \
	TestAPlacedPodTakesLessThanAKilobyte TestAReviewCostsTheSameAmongManyClasses TestWhatIsForetoldIsWhatTheDecisionSaysThen \
	TestALongLineIsNotCopiedForEachWord)
counting_packages = $$(grep -rlE --include='*_test.go' '^func ($(counting))\(' . | xargs dirname | sort -u)

## help: these lines
.PHONY: help
help:
	@sed -n 's/^## //p' $(MAKEFILE_LIST) | awk -F': ' '{ printf "  make %-16s %s\n", $$1, $$2 }'

## demo: start a control plane on loopback, play the story, leave it running
.PHONY: demo
demo: control-plane programs
	@$(step) "the demo's own program: up to a minute the first time" go build -buildvcs=false -o bin/demo ./test/demo
	@bin/demo up

## demo-down: end what the demo left running
.PHONY: demo-down
demo-down:
	@go run ./test/demo down

## demo-ui: show the running demo in a browser, until interrupted
.PHONY: demo-ui
demo-ui: demo
	@KUBECONFIG=$(CURDIR)/.demo/admin.kubeconfig bin/affinityctl ui

## pictures: take those of docs/ anew, by the tests of the page
.PHONY: pictures
pictures: programs bin/chromium
	@mkdir -p docs/pictures
	@AFFINITYCLASS_PICTURES=$(CURDIR)/docs/pictures $(step) "the page in a browser: up to 5 minutes" \
		go test -count=1 -run TestEveryView ./test/page

## test: everything that must pass, on a fresh machine too
.PHONY: test
test: control-plane programs bin/chromium
	@$(step) "unit tests with the race detector: compiling them takes up to 10 minutes the first time" \
		go test -race -timeout 20m -skip '^($(counting))$$' $(unit_packages)
	@$(step) "the unit tests that count, without it: up to 3 minutes" \
		go test -run '^($(counting))$$' $(counting_packages)
	@$(step) "tests on the control plane, two packages at a time: up to 15 minutes" \
		go test -count=1 -p 2 -timeout 40m ./test/...
	@$(step) "fluxlike, pgop, and placement against kube-scheduler's own plugins: up to 10 minutes the first time" \
		xargs -P 2 -I {} env GOGC=400 go -C {} test -count=1 -timeout 20m ./... < <(printf '%s\n' $(modules_tested))

## test-short: unit tests alone, in two minutes once compiled; says what it leaves out
.PHONY: test-short
test-short:
	GOGC=400 go test -timeout 10m $(unit_packages)
	@echo "Left out, and part of make test: the race detector, and what needs a control plane or Kubernetes itself:"
	@go list -f '{{if or .TestGoFiles .XTestGoFiles}}  {{.ImportPath}}{{end}}' ./test/... | grep .
	@printf '  %s\n' $(modules_tested)

## test-long: the recorded sizes of the random tests, for hours; prints what goes into docs/
.PHONY: test-long
test-long: control-plane programs bin/chromium
	failed=0; \
	AFFINITYCLASS_TEST_SIZE=long go test -count=1 -p 1 -v -timeout 12h ./... || failed=1; \
	AFFINITYCLASS_TEST_SIZE=long go -C test/conformance test -count=1 -v -timeout 2h ./... || failed=1; \
	test/tools/fuzz.sh || failed=1; \
	exit $$failed

## soak: two replicas under load, faults and changes for SOAK (20m); prints what goes into docs/
.PHONY: soak
soak: control-plane programs
	AFFINITYCLASS_SOAK=$(or $(SOAK),20m) go test -count=1 -timeout 3h -run '^TestSoak$$' -v ./test/fault

## test-upgrade: to this commit from the release before and back, by their images and charts: make test-upgrade FROM=v0.1.0
.PHONY: test-upgrade
test-upgrade: control-plane programs bin/release
	@$(step) "two releases, and the way between them: up to 15 minutes the first time" test/tools/upgrade.sh $(FROM)

## fuzz: every fuzz target for FUZZTIME (10m) each; a part of test-long
.PHONY: fuzz
fuzz:
	test/tools/fuzz.sh

## selfscore: how often the real scheduler takes the node that a preview names, of 2,000 Pods; for minutes
.PHONY: selfscore
selfscore: control-plane programs
	AFFINITYCLASS_TEST_PODS=2000 go test -count=1 -v -timeout 1h -run TestTheSchedulerTakesACandidate ./test/placement

## e2e-certmanager: the chart with cert-manager's own controllers, for minutes; not part of test
.PHONY: e2e-certmanager
e2e-certmanager: control-plane programs bin/certmanager
	@$(step) "certificates issued, injected and renewed: up to 5 minutes the first time" \
		go -C test/certmanager test -count=1 -timeout 20m -v ./...

## bench: the benchmarks, as ratios measured in one run; BEFORE=PATH names the server of another commit
.PHONY: bench
bench: control-plane programs bin/chromium
	go build -o $(bin)/bench ./test/bench
	$(bin)/bench -before "$(BEFORE)"
	go -C test/conformance test -run '^$$' -bench . -cpu 1 -timeout 30m
	go -C test/tools/kubeconform build -buildvcs=false -o $(bin)/kubeconform github.com/yannh/kubeconform/cmd/kubeconform
	go -C test/tools/kubeconform run -buildvcs=false . $(bin)/affinityctl $(bin)/kubeconform
	go test -run '^$$' -bench . -benchtime 1x -timeout 60m ./test/page
	go test -run '^$$' -bench . -benchmem -timeout 60m $(unit_packages)

## lint: golangci-lint with the rules of the rooms
.PHONY: lint
lint:
	@$(step) "lint: up to 10 minutes the first time" test/tools/lint.sh

## generate: CRDs and deep copies, from the types
.PHONY: generate
generate:
	@$(step) "generate: up to 5 minutes the first time" test/tools/generate.sh

## verify: generated files are up to date, charts render
.PHONY: verify
verify:
	@$(step) "verify: up to 15 minutes the first time" test/tools/verify.sh

platforms ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64

# Where image and charts are published, and so what the charts run: registry.example/owner.
REPOSITORY ?= cozystack

## release: all that is published of a version, into dist/: make release VERSION=v0.2.0 REPOSITORY=…
.PHONY: release
release: bin/release
	@$(step) "release $(VERSION): up to 10 minutes a platform the first time" \
		bin/release make "$(VERSION)" "dist/$(VERSION)" "$(REPOSITORY)" $(platforms)

# Published with: bin/release publish dist/v0.2.0 REPOSITORY
.PHONY: bin/release
bin/release:
	@mkdir -p bin
	@go -C test/tools/release build -buildvcs=false -o $(bin)/release .

## control-plane: build Kubernetes, KWOK, Helm and what plays operators into bin/, from Go modules
.PHONY: control-plane
control-plane: $(addprefix bin/,$(components)) bin/kwok bin/kwok-stages bin/fluxlike bin/helm bin/pgop

## programs: build affinity-webhook and affinityctl into bin/
.PHONY: programs
programs:
	@mkdir -p bin
	@$(step) "affinity-webhook and affinityctl: up to 5 minutes the first time" \
		go build -buildvcs=false -o bin/ ./cmd/...

# Programs of the control plane that are there already, in KUBEBUILDER_ASSETS or on the PATH,
# are taken if they are of this version; the others are built.
taken := $(shell test/cluster/taken.sh $(kube_version) $(components))
built := $(filter-out $(notdir $(taken)),$(components))
without = $(subst -,_,$(addprefix without_,$(notdir $(taken))))

bin/devkube: test/cluster/go.mod test/cluster/go.sum $(wildcard test/cluster/devkube/*.go)
	@mkdir -p bin
	@$(step) "Kubernetes $(kube_version) ($(built)) from Go modules: up to 16 minutes the first time" \
		go -C test/cluster build -buildvcs=false -tags '$(no_plugins) $(without)' -ldflags '$(kube_ldflags)' -o $(bin)/devkube ./devkube

$(addprefix bin/,$(built)): bin/devkube
	@ln -sf devkube $@

ifneq ($(taken),)
$(addprefix bin/,$(notdir $(taken))):
	@echo "==> $(@F) is there already: $(filter %/$(@F),$(taken))"
	@mkdir -p bin && ln -sf $(filter %/$(@F),$(taken)) $@
endif

bin/kwok: test/cluster/kwok/go.mod test/cluster/kwok/go.sum
	@mkdir -p bin
	@$(step) "KWOK $(kwok_version) from Go modules: up to 4 minutes the first time" \
		go -C test/cluster/kwok build -buildvcs=false -o $(bin)/kwok \
		-ldflags '-s -w -X sigs.k8s.io/kwok/pkg/consts.Version=$(kwok_version)' sigs.k8s.io/kwok/cmd/kwok

bin/fluxlike: test/cluster/fluxlike/go.mod test/cluster/fluxlike/go.sum $(filter-out %_test.go,$(wildcard test/cluster/fluxlike/*.go))
	@mkdir -p bin
	@$(step) "fluxlike, with the Helm SDK: up to 4 minutes the first time" \
		go -C test/cluster/fluxlike build -buildvcs=false -o $(bin)/fluxlike .

# After fluxlike, which has compiled the same library.
bin/helm: test/tools/helm/go.mod test/tools/helm/go.sum
	@mkdir -p bin
	@$(step) "helm: up to 2 minutes the first time" \
		go -C test/tools/helm build -buildvcs=false -o $(bin)/helm helm.sh/helm/v4/cmd/helm

# The browser that the tests of the page look with: the one on the PATH, else the system's
# package.
bin/chromium:
	@mkdir -p bin
	@command -v chromium >/dev/null || { [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null && \
		$(step) "Chromium from the system's packages: up to 3 minutes" sh -c 'apt-get update -qq && apt-get install -y -qq chromium'; } || \
		{ echo "The tests of the page need Chromium: install the package chromium, as by: sudo apt-get install chromium" >&2; exit 1; }
	@ln -sf "$$(command -v chromium)" $@

bin/pgop: test/cluster/pgop/go.mod test/cluster/pgop/go.sum $(filter-out %_test.go,$(wildcard test/cluster/pgop/*.go))
	@mkdir -p bin
	@$(step) "pgop: up to 2 minutes the first time" \
		go -C test/cluster/pgop build -buildvcs=false -o $(bin)/pgop .

bin/certmanager: test/certmanager/go.mod test/certmanager/go.sum $(wildcard test/certmanager/*.go)
	@mkdir -p bin
	@$(step) "cert-manager's controllers: up to 5 minutes the first time" \
		nice go -C test/certmanager build -buildvcs=false -ldflags '-s -w' -o $(bin)/certmanager .

# KWOK does nothing without stages. Its module carries them; the build of
# bin/kwok has put it into the module cache. Added to the fast ones are those
# that break nodes and Pods on demand, by a label, and those for volumes.
bin/kwok-stages: bin/kwok
	@rm -rf $@ $@.new && mkdir -p $@.new
	@stages=$$(go -C test/cluster/kwok list -m -f '{{.Dir}}' sigs.k8s.io/kwok)/kustomize/stage; \
	for file in $$stages/node/{fast,heartbeat-with-lease,chaos}/node-*.yaml \
		$$stages/pod/{fast,chaos}/pod-*.yaml $$stages/volume/fast/pv*.yaml; do \
		install -m 644 "$$file" $@.new/; \
	done
	@mv $@.new $@
