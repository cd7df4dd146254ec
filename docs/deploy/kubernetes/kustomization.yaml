apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: nitrostate
resources:
  - nodes.yaml
  - gateway.yaml
images:
  # Say here where you have pushed the image.
  - name: nitrostate
    newName: images.example/nitrostate
    newTag: latest
