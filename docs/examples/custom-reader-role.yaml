apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: podium-custom-reader
rules:
- {apiGroups: [batch.volcano.sh], resources: [jobs], verbs: [list, watch]}
- {apiGroups: [scheduling.volcano.sh], resources: [podgroups, queues], verbs: [list, watch]}
- {apiGroups: [scheduling.x-k8s.io], resources: [podgroups], verbs: [list, watch]}
- {apiGroups: [scheduling.sigs.k8s.io], resources: [podgroups], verbs: [list, watch]}
- {apiGroups: [scheduling.run.ai], resources: [podgroups, queues], verbs: [list, watch]}
- {apiGroups: [kueue.x-k8s.io], resources: [workloads, localqueues, clusterqueues, admissionchecks], verbs: [list, watch]}
- {apiGroups: [workload.codeflare.dev], resources: [appwrappers], verbs: [list, watch]}
- {apiGroups: [karpenter.k8s.gcp], resources: [gcenodeclasses], verbs: [list, watch]}
- {apiGroups: [cluster.x-k8s.io], resources: [machinedeployments, machinesets, machinepools, machines], verbs: [list, watch]}
- {apiGroups: [machine.openshift.io], resources: [machinesets, machines], verbs: [list, watch]}
- {apiGroups: [autoscaling.x-k8s.io], resources: [provisioningrequests], verbs: [list, watch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [keda.sh], resources: [scaledobjects, scaledjobs], verbs: [list, watch]}
- {apiGroups: [argoproj.io], resources: [rollouts, workflows], verbs: [list, watch]}
- {apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [list, watch]}
- {apiGroups: [leaderworkerset.x-k8s.io], resources: [leaderworkersets], verbs: [list, watch]}
- {apiGroups: [kubeflow.org], resources: [pytorchjobs, tfjobs, mpijobs, xgboostjobs, paddlejobs, jaxjobs], verbs: [list, watch]}
- {apiGroups: [trainer.kubeflow.org], resources: [trainjobs], verbs: [list, watch]}
- {apiGroups: [sparkoperator.k8s.io], resources: [sparkapplications], verbs: [list, watch]}
- {apiGroups: [ray.io], resources: [rayclusters, rayjobs, rayservices], verbs: [list, watch]}
- {apiGroups: [kubevirt.io], resources: [virtualmachines, virtualmachineinstances], verbs: [list, watch]}
