package conformance_test

import (
	"strconv"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// One StorageClass of each kind. The last does not exist.
const (
	waits   = "waits"   // WaitForFirstConsumer, with dynamic provisioning
	zoned   = "zoned"   // the same, limited to some zones
	tracked = "tracked" // the same, with a driver that reports its capacity
	builtIn = "built-in"
	static  = "static" // no dynamic provisioning
	atOnce  = "at-once"
	absent  = "absent"
)

const (
	plain  = "plain.csi"
	spacy  = "spacy.csi"
	awsCSI = "ebs.csi.aws.com"
	awsOld = "kubernetes.io/aws-ebs"
)

// volumes generates storage objects and Pods that use them. It omits states that the API server
// never stores, such as a Bound claim whose binding is incomplete or two volumes for one claim. All
// volume sizes differ, because kube-scheduler picks arbitrarily among equal ones.
func (d *generator) volumes(c *scene) {
	c.storage = append(c.storage, d.classes()...)
	for _, n := range c.nodes {
		if !d.oneIn(6) {
			c.storage = append(c.storage, d.csiNode(n))
		}
	}
	for _, name := range []string{plain, spacy, awsCSI} {
		if !d.oneIn(4) {
			c.storage = append(c.storage, &storagev1.CSIDriver{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: storagev1.CSIDriverSpec{
				StorageCapacity: new(name == spacy), PreventPodSchedulingIfMissing: new(d.oneIn(4))}})
		}
	}
	d.capacities(c)
	for i := range d.IntN(5) {
		pv := d.volume("free"+strconv.Itoa(i), 2*i)
		pv.Status.Phase = pick(d, v1.VolumeAvailable, v1.VolumeAvailable, v1.VolumeAvailable, v1.VolumeReleased)
		if d.oneIn(6) { // pre-bound to a claim
			pv.Spec.ClaimRef = &v1.ObjectReference{Namespace: pick(d, "n1", "n2"), Name: "c" + strconv.Itoa(i)}
		}
		c.storage = append(c.storage, pv)
	}
	for _, namespace := range []string{"n1", "n2"} {
		for i := range 6 {
			if !d.oneIn(8) {
				d.claim(c, namespace, "c"+strconv.Itoa(i))
			}
		}
	}
	for _, p := range c.all() {
		d.mount(c, p)
	}
	for i := range d.IntN(3) {
		d.attachment(c, i)
	}
}

func (d *generator) classes() []metav1.Object {
	var found []metav1.Object
	add := func(name, provisioner string, change func(*storagev1.StorageClass)) {
		class := &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Provisioner: provisioner,
			VolumeBindingMode: new(storagev1.VolumeBindingWaitForFirstConsumer)}
		change(class)
		if !d.oneIn(10) {
			found = append(found, class)
		}
	}
	keep := func(*storagev1.StorageClass) {}
	add(waits, plain, keep)
	add(zoned, plain, func(class *storagev1.StorageClass) {
		for range 1 + d.IntN(2) {
			class.AllowedTopologies = append(class.AllowedTopologies, v1.TopologySelectorTerm{MatchLabelExpressions: d.places()})
		}
	})
	add(tracked, spacy, keep)
	add(builtIn, awsOld, keep)
	add(static, "kubernetes.io/no-provisioner", keep)
	add(atOnce, plain, func(class *storagev1.StorageClass) { class.VolumeBindingMode = new(storagev1.VolumeBindingImmediate) })
	return found
}

func (d *generator) places() []v1.TopologySelectorLabelRequirement {
	var all []v1.TopologySelectorLabelRequirement
	if !d.oneIn(5) {
		all = append(all, v1.TopologySelectorLabelRequirement{Key: v1.LabelTopologyZone, Values: []string{pick(d, "x", "y"), "z"}})
	}
	if d.oneIn(3) {
		all = append(all, v1.TopologySelectorLabelRequirement{Key: "rack", Values: []string{pick(d, "0", "1")}})
	}
	return all
}

func (d *generator) csiNode(n *v1.Node) *storagev1.CSINode {
	node := &storagev1.CSINode{ObjectMeta: metav1.ObjectMeta{Name: n.Name}}
	if !d.oneIn(3) {
		node.Annotations = map[string]string{v1.MigratedPluginsAnnotationKey: "kubernetes.io/cinder," + awsOld}
	}
	for _, name := range []string{plain, spacy, awsCSI} {
		if d.oneIn(5) {
			continue
		}
		driver := storagev1.CSINodeDriver{Name: name, NodeID: n.Name, TopologyKeys: pick(d, nil, []string{v1.LabelTopologyZone}, []string{v1.LabelHostname})}
		if !d.oneIn(3) {
			driver.Allocatable = &storagev1.VolumeNodeResources{Count: new(int32(d.IntN(5)))}
		}
		node.Spec.Drivers = append(node.Spec.Drivers, driver)
	}
	return node
}

// capacities generates the capacity that a driver reports.
func (d *generator) capacities(c *scene) {
	for i := range d.IntN(4) {
		one := &storagev1.CSIStorageCapacity{ObjectMeta: metav1.ObjectMeta{Namespace: "csi", Name: "s" + strconv.Itoa(i)},
			StorageClassName: pick(d, tracked, tracked, waits)}
		if !d.oneIn(6) {
			one.NodeTopology = &metav1.LabelSelector{MatchLabels: map[string]string{v1.LabelTopologyZone: pick(d, "x", "y", "z")}}
		}
		if !d.oneIn(6) {
			one.Capacity = new(resource.MustParse(pick(d, "1Gi", "5Gi", "20Gi")))
		}
		if d.oneIn(4) {
			one.MaximumVolumeSize = new(resource.MustParse(pick(d, "1Gi", "5Gi")))
		}
		c.storage = append(c.storage, one)
	}
}

// volume generates a volume whose size is unique to its number.
func (d *generator) volume(name string, number int) *v1.PersistentVolume {
	pv := &v1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{}}, Spec: v1.PersistentVolumeSpec{
		StorageClassName: pick(d, static, static, waits, zoned, builtIn, ""),
		AccessModes:      []v1.PersistentVolumeAccessMode{v1.ReadWriteOnce, pick(d, v1.ReadWriteMany, v1.ReadWriteOncePod)},
		Capacity:         v1.ResourceList{v1.ResourceStorage: *resource.NewQuantity(int64(1+d.IntN(12))<<30+int64(number), resource.BinarySI)},
	}}
	switch d.IntN(5) {
	case 0:
		pv.Spec.AWSElasticBlockStore = &v1.AWSElasticBlockStoreVolumeSource{VolumeID: "vol-" + name}
	case 1:
		pv.Spec.Local = &v1.LocalVolumeSource{Path: "/" + name}
	default:
		pv.Spec.CSI = &v1.CSIPersistentVolumeSource{Driver: pick(d, plain, spacy, awsCSI), VolumeHandle: pick(d, name, "shared")}
	}
	if !d.oneIn(3) {
		pv.Spec.NodeAffinity = &v1.VolumeNodeAffinity{Required: d.reach()}
	}
	if d.oneIn(5) {
		pv.Labels[pick(d, v1.LabelTopologyZone, v1.LabelFailureDomainBetaZone, v1.LabelTopologyRegion)] = pick(d, "x", "y", "x__y", "x__", "z")
	}
	if d.oneIn(3) {
		pv.Labels["tier"] = pick(d, "a", "b")
	}
	if d.oneIn(12) {
		pv.Spec.VolumeMode = new(v1.PersistentVolumeBlock)
	}
	if d.oneIn(12) {
		pv.Spec.VolumeAttributesClassName = new("gold")
	}
	if d.oneIn(20) {
		pv.DeletionTimestamp = &metav1.Time{}
	}
	return pv
}

func (d *generator) reach() *v1.NodeSelector {
	all := &v1.NodeSelector{}
	for range 1 + d.IntN(2) {
		one := v1.NodeSelectorRequirement{Key: v1.LabelTopologyZone, Operator: v1.NodeSelectorOpIn, Values: []string{pick(d, "x", "y", "z")}}
		if d.oneIn(3) {
			one = v1.NodeSelectorRequirement{Key: v1.LabelHostname, Operator: pick(d, v1.NodeSelectorOpIn, v1.NodeSelectorOpNotIn), Values: []string{"node" + strconv.Itoa(d.IntN(4))}}
		}
		term := v1.NodeSelectorTerm{MatchExpressions: []v1.NodeSelectorRequirement{one}}
		if d.oneIn(15) {
			term.MatchFields = []v1.NodeSelectorRequirement{{Key: "metadata.name", Operator: v1.NodeSelectorOpIn, Values: []string{"node0"}}}
		}
		all.NodeSelectorTerms = append(all.NodeSelectorTerms, term)
	}
	return all
}

// claim generates a claim and, if it is bound, its volume.
func (d *generator) claim(c *scene, namespace, name string) {
	claim := &v1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID("u-" + namespace + name), Annotations: map[string]string{}}}
	claim.Status.Phase = v1.ClaimPending
	claim.Spec.AccessModes = []v1.PersistentVolumeAccessMode{pick(d, v1.ReadWriteOnce, v1.ReadWriteOnce, v1.ReadWriteMany, v1.ReadWriteOncePod)}
	if !d.oneIn(12) {
		claim.Spec.StorageClassName = new(pick(d, waits, waits, zoned, tracked, builtIn, static, static, static, atOnce, absent, ""))
	}
	if !d.oneIn(10) {
		claim.Spec.Resources.Requests = v1.ResourceList{v1.ResourceStorage: resource.MustParse(pick(d, "1Gi", "2Gi", "4Gi", "10Gi"))}
	}
	c.storage = append(c.storage, claim)
	switch d.IntN(16) {
	case 0, 1, 2, 3, 4, 5:
		d.bound(c, claim)
	case 6:
		claim.Spec.VolumeName = "free0" // the binding is not complete yet
	case 7:
		claim.Annotations["volume.kubernetes.io/selected-node"] = "node" + strconv.Itoa(d.IntN(3))
	case 8:
		claim.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"tier": "a"}}
	case 9:
		claim.DeletionTimestamp = &metav1.Time{}
	}
	if d.oneIn(25) {
		claim.Spec.VolumeMode = new(v1.PersistentVolumeBlock)
	}
}

func (d *generator) bound(c *scene, claim *v1.PersistentVolumeClaim) {
	pv := d.volume("of-"+claim.Namespace+"-"+claim.Name, 1)
	claim.Spec.VolumeName, claim.Status.Phase = pv.Name, v1.ClaimBound
	claim.Annotations["pv.kubernetes.io/bind-completed"] = "yes"
	pv.Spec.ClaimRef = &v1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID}
	pv.Status.Phase = v1.VolumeBound
	switch {
	case d.oneIn(15):
		claim.Status.Phase = v1.ClaimLost
	case !d.oneIn(15):
		c.storage = append(c.storage, pv)
	}
}

// mount adds volumes of each kind to a Pod.
func (d *generator) mount(c *scene, p *v1.Pod) {
	for i := range d.IntN(4) {
		v := v1.Volume{Name: "v" + strconv.Itoa(i)}
		switch d.IntN(12) {
		case 0:
			v.Ephemeral = &v1.EphemeralVolumeSource{}
			d.ephemeralClaim(c, p, v.Name)
		case 1:
			v.AWSElasticBlockStore = &v1.AWSElasticBlockStoreVolumeSource{VolumeID: pick(d, "vol-a", "vol-b")}
		case 2:
			v.GCEPersistentDisk = &v1.GCEPersistentDiskVolumeSource{PDName: pick(d, "a", "b"), ReadOnly: d.oneIn(2)}
		case 3:
			v.ISCSI = &v1.ISCSIVolumeSource{IQN: pick(d, "a", "b"), ReadOnly: d.oneIn(2)}
		case 4:
			v.RBD = &v1.RBDVolumeSource{CephMonitors: pick(d, []string{"m", "n"}, []string{"n"}, []string{"o"}), RBDPool: "p", RBDImage: pick(d, "a", "b"), ReadOnly: d.oneIn(2)}
		case 5:
			v.EmptyDir = &v1.EmptyDirVolumeSource{}
		default:
			v.PersistentVolumeClaim = &v1.PersistentVolumeClaimVolumeSource{ClaimName: "c" + strconv.Itoa(d.IntN(6))}
		}
		p.Spec.Volumes = append(p.Spec.Volumes, v)
	}
}

// ephemeralClaim generates the claim of an ephemeral volume. The claim may be missing or belong to
// another Pod.
func (d *generator) ephemeralClaim(c *scene, p *v1.Pod, volume string) {
	if d.oneIn(6) {
		return
	}
	before := len(c.storage)
	d.claim(c, p.Namespace, p.Name+"-"+volume)
	if claim, ok := c.storage[before].(*v1.PersistentVolumeClaim); ok {
		claim.OwnerReferences = []metav1.OwnerReference{{Kind: "Pod", Name: p.Name, UID: p.UID, Controller: new(true)}}
		if d.oneIn(15) {
			claim.OwnerReferences[0].UID = "another"
		}
	}
}

func (d *generator) attachment(c *scene, i int) {
	for _, object := range c.storage {
		if pv, ok := object.(*v1.PersistentVolume); ok && d.oneIn(4) {
			a := &storagev1.VolumeAttachment{ObjectMeta: metav1.ObjectMeta{Name: "a" + strconv.Itoa(i)}}
			a.Spec.Attacher, a.Spec.NodeName = pick(d, plain, spacy, awsCSI), pick(d, c.nodes...).Name
			a.Spec.Source.PersistentVolumeName = new(pv.Name)
			c.storage = append(c.storage, a)
			return
		}
	}
}
